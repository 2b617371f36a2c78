package io.meshd.daemon.host.firewall;

import io.meshd.api.FindingCode;

/**
 * A way in which the host may be more open than its administrator intends.
 *
 * @param error false for a warning
 * @param fix what to do, with the command
 */
public record FirewallFinding(FindingCode code, boolean error, String text, String fix) {}
