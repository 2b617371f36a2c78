package io.meshd.daemon.host.firewall;

/**
 * A way in which the host may be more open than its administrator intends.
 *
 * @param error false for a warning
 * @param fix what to do, with the command
 */
public record FirewallFinding(boolean error, String text, String fix) {}
