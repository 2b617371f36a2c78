package io.meshd.testcluster.hosts;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** The two sides of a comparison with Docker Swarm. */
record Both<T>(T swarm, T meshd) {
  void each(Consumer<T> action) {
    var _ =
        map(
            side -> {
              action.accept(side);
              return side;
            });
  }

  /** Applies the function to both sides concurrently. */
  <R> Both<R> map(Function<T, R> function) {
    CompletableFuture<R> other =
        CompletableFuture.supplyAsync(() -> function.apply(swarm), Thread::startVirtualThread);
    R own = function.apply(meshd);
    return new Both<>(other.join(), own);
  }
}
