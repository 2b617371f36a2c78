package io.meshd.dataplane;

import java.util.concurrent.CompletableFuture;

/**
 * A running {@link io.meshd.dataplane.vxlan.ProbeSeries}. Both futures complete on a data loop, so
 * wait for them instead of attaching work. Neither completes if the path is removed meanwhile.
 *
 * @param responded complete once {@link Dataplane#roundTrip} has a fresh figure, or with the result
 * @param result {@link PathQuality#UNKNOWN} if the VTEP does not respond
 */
public record PathMeasurement(
    CompletableFuture<Boolean> responded, CompletableFuture<PathQuality> result) {}
