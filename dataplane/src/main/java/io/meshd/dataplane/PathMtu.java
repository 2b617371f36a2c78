package io.meshd.dataplane;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The MTU and quality of the path to another VTEP.
 *
 * @param mtu bytes of the largest underlay IP packet that passes; 0 if unknown, for example because
 *     the VTEP does not answer probes. TCP is then cut for the underlay interface's MTU, 1500 at
 *     most, and other frames are sent uncut.
 * @param confirmed time since the MTU was last confirmed; null if it is unknown
 * @param losesBatches whether batches of datagrams (UDP GSO) do not arrive intact, so that single
 *     datagrams are sent
 */
public record PathMtu(
    IpAddress vtep,
    int mtu,
    @Nullable Duration confirmed,
    PathQuality quality,
    boolean losesBatches) {}
