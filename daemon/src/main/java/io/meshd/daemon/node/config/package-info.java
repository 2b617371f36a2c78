/**
 * Settings and the checks before the start: flags and meshd.yaml, this machine's abilities and
 * addresses, the lock on the data directory, the daemon's log output. Knows no cluster, no tasks
 * and no state.
 */
@NullMarked
package io.meshd.daemon.node.config;

import org.jspecify.annotations.NullMarked;
