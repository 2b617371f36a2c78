/**
 * The state watch: a manager streams the state and its changes, and a node applies them and keeps
 * the last version on disk. Knows nothing of joining or of rotation.
 */
@NullMarked
package io.meshd.daemon.cluster.watch;

import org.jspecify.annotations.NullMarked;
