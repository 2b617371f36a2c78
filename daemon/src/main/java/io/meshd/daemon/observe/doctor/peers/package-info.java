/** Checks the connections to other nodes: VXLAN, gossip and the control port. */
@NullMarked
package io.meshd.daemon.observe.doctor.peers;

import org.jspecify.annotations.NullMarked;
