package io.meshd.daemon.node.role;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.meshd.api.Json;
import io.meshd.daemon.cluster.orchestrate.SourceChecks.Result;
import io.meshd.daemon.cluster.orchestrate.SourceChecks.Verdict;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SourceCheckCacheTest {
  private static final NodeRecord NODE =
      Json.MAPPER.convertValue(Map.of("id", "n1", "version", 1), NodeRecord.class);
  private static final Result PRESENT = new Result(Verdict.PRESENT, "");
  private static final Result MISSING = new Result(Verdict.MISSING, "rows");

  private final AtomicLong nanos = new AtomicLong();
  private final AtomicInteger calls = new AtomicInteger();
  private final BlockingQueue<Result> responses = new LinkedBlockingQueue<>();
  private final SourceCheckCache cache = new SourceCheckCache(nanos::get);

  @BeforeEach
  void connect() {
    cache.use(
        (_, _) -> {
          calls.incrementAndGet();
          return responses.take();
        });
  }

  private @Nullable Result askAfter(int seconds) {
    nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
    return cache.of(NODE, List.of());
  }

  private void respond(Result result) {
    responses.add(result);
    await().until(() -> result.equals(askAfter(0)));
  }

  @Test
  void confirmationExpiresWhileTheNodeIsSilent() {
    assertNull(askAfter(0));
    respond(PRESENT);
    assertEquals(PRESENT, askAfter(10));
    assertNull(askAfter(10));
    respond(MISSING);
    assertEquals(2, calls.get());
  }

  @Test
  void refusalStaysUntilItIsReplaced() {
    respond(MISSING);
    assertEquals(MISSING, askAfter(10));
    assertEquals(MISSING, askAfter(10));
    respond(PRESENT);
  }

  @Test
  void laterUpdateDoesNotGetTheResultOfAnEarlierOne() {
    respond(MISSING);
    assertNull(askAfter(20));
    respond(PRESENT);
  }

  @Test
  void failedCallIsUnknownWithItsReason() {
    cache.use(
        (_, _) -> {
          throw new IOException("too old");
        });
    await().until(() -> new Result(Verdict.UNKNOWN, "too old").equals(askAfter(0)));
  }
}
