/**
 * Shows where the cluster's named volumes are, and removes those that no service needs. The state
 * says what services have written where, and each node's Engine says what exists. Docker's own
 * {@code /volumes} routes are not served here: they go to the local Engine.
 */
@NullMarked
package io.meshd.daemon.rest.volume;

import org.jspecify.annotations.NullMarked;
