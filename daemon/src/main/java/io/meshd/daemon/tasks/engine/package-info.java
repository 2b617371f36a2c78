/**
 * The node's Docker Engine: its socket, its version, calls to it, and client connections that are
 * relayed to it. Knows HTTP; must not know what the calls mean.
 *
 * <p>A call that only the Engine can answer, for example {@code docker run -it}, is recognised by
 * its request line and headers. {@code http.HttpConnection} then removes the HTTP codec from the
 * pipeline, and EngineRelay copies bytes both ways until both sides have ended. Calls that either
 * meshd or the Engine may answer ({@code exec}, {@code network connect}, {@code containers/create})
 * are read whole first. Lists of both are merged.
 */
@NullMarked
package io.meshd.daemon.tasks.engine;

import org.jspecify.annotations.NullMarked;
