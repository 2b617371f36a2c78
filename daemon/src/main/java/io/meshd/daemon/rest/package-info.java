/**
 * Docker's API and meshd's additions. The handlers turn requests into commands and states into
 * responses, and decide nothing. {@link io.meshd.daemon.rest.RestApi} registers those of the
 * packages below this one, which are named for the API's objects. Must not know Raft or frames.
 */
@NullMarked
package io.meshd.daemon.rest;

import org.jspecify.annotations.NullMarked;
