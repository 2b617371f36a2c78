/**
 * The host's ports and sockets: who holds a port, reserving one, and keeping sockets open while the
 * daemon restarts. Knows no services and no cluster.
 */
@NullMarked
package io.meshd.daemon.host.socket;

import org.jspecify.annotations.NullMarked;
