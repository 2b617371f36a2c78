/**
 * What meshd does to its machine. This package only puts the node's devices and firewall rules
 * together. Knows no services and no cluster.
 */
@NullMarked
package io.meshd.daemon.host;

import org.jspecify.annotations.NullMarked;
