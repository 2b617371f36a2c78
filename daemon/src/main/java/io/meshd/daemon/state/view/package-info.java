/**
 * What a node derives from the state: its own part, the backends of names, and the waiting for a
 * version. Nothing here changes the state or is replicated.
 */
@NullMarked
package io.meshd.daemon.state.view;

import org.jspecify.annotations.NullMarked;
