package io.meshd.daemon.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.http.Routes.Access;
import java.nio.file.Path;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("root")
final class BodyBudgetTest {
  @TempDir Path directory;

  @Test
  void bodiesLargerThanBudgetRunOneAtATimeWhileSmallOnesPass() throws Exception {
    Path socket = directory.resolve("s");
    BodyBudget budget = new BodyBudget(1 << 20);
    AtomicInteger running = new AtomicInteger();
    Handler large =
        exchange -> {
          boolean alone = running.incrementAndGet() == 1;
          int small = RawHttpClient.call(socket, "POST", "/small", "x").status();
          running.decrementAndGet();
          exchange.respond(small, alone);
        };
    try (ApiServer server = new ApiServer(ApiServerTest.settings());
        ExecutorService clients = Executors.newCachedThreadPool()) {
      Routes routes = server.routes();
      routes.add(Access.LOCAL, "POST", "/large", e -> budget.handle(large, e));
      routes.add(Access.LOCAL, "POST", "/small", e -> budget.handle(s -> s.respond(200, 1), e));
      server.openUnix(socket);
      Callable<RawHttpClient.Answer> call =
          () -> RawHttpClient.call(socket, "POST", "/large", "x".repeat(100 << 10));
      for (Future<RawHttpClient.Answer> answer : clients.invokeAll(Collections.nCopies(16, call))) {
        assertEquals(200, answer.get().status());
        assertTrue(answer.get().json().asBoolean());
      }
    }
  }
}
