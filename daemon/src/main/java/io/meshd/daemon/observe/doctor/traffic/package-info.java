/** Checks this node's published ports, virtual IPs, names and dropped frames. */
@NullMarked
package io.meshd.daemon.observe.doctor.traffic;

import org.jspecify.annotations.NullMarked;
