/**
 * Settings and the checks before the start: flags and meshd.yaml, this machine's abilities and
 * addresses, and the lock on the data directory. Knows no cluster, no tasks and no state.
 */
@NullMarked
package io.meshd.daemon.node.config;

import org.jspecify.annotations.NullMarked;
