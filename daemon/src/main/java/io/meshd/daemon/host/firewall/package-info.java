/**
 * meshd's rules in the host's firewall, and the reviews of the administrator's rules for doctor.
 * {@code OwnedRules} lists every table and chain. {@code HostFirewall} keeps the rules in place
 * while other programs change the firewall. They stay when the daemon stops. Knows ports and
 * bridges, but no services and no cluster.
 */
@NullMarked
package io.meshd.daemon.host.firewall;

import org.jspecify.annotations.NullMarked;
