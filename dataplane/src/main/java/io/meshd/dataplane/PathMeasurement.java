package io.meshd.dataplane;

import java.util.concurrent.CompletableFuture;

/**
 * A running {@link io.meshd.dataplane.vxlan.ProbeSeries}. Both futures complete on a data loop, so
 * wait for them instead of attaching work.
 *
 * @param responded complete once {@link Dataplane#roundTrip} has a fresh figure, or with the result
 * @param result {@link PathQuality#UNKNOWN} if the VTEP does not respond, or is removed
 */
public record PathMeasurement(
    CompletableFuture<Boolean> responded, CompletableFuture<PathQuality> result) {}
