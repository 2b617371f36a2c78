/** Checks this node's Docker Engine and its settings. */
@NullMarked
package io.meshd.daemon.observe.doctor.engine;

import org.jspecify.annotations.NullMarked;
