package io.meshd.dataplane.loop;

import static org.junit.jupiter.api.Assertions.assertSame;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class EventLoopGuardTest {
  /** Also notices a Netty that no longer tells why a loop has ended. */
  @Test
  void noticesErrorThatKillsEventLoop() throws Exception {
    Error fatal = new InternalError("fatal");
    SingleThreadEventExecutor loop =
        new SingleThreadEventExecutor(null, new DefaultThreadFactory("dying", true), true) {
          @Override
          protected void run() {
            throw fatal;
          }
        };
    CompletableFuture<Throwable> death = new CompletableFuture<>();
    EventLoopGuard.onDeath(loop, death::complete);
    loop.execute(() -> {});
    assertSame(fatal, death.get(1, TimeUnit.MINUTES));
  }
}
