/**
 * The leader's calls about the sources of mounts that a node has recorded for its held slots. It
 * does not decide where a slot runs.
 */
@NullMarked
package io.meshd.daemon.rest.source;

import org.jspecify.annotations.NullMarked;
