package io.meshd.dataplane;

import java.time.Duration;
import java.util.List;

/**
 * What the probes of a path have found besides its {@link PathMtu}.
 *
 * @param answered time since a probe of any size and from any port was answered; over a day if none
 *     was
 * @param lostPorts the UDP source ports from which nothing arrives, and which the path avoids
 * @param ports the number of this node's source ports, with the spare ones
 * @param portsChecked time since the last finished check of the ports began
 * @param checksBatches whether {@link PathMtu#losesBatches} is being checked
 */
public record PathProbes(
    Duration answered,
    List<Integer> lostPorts,
    int ports,
    Duration portsChecked,
    boolean checksBatches) {}
