package io.meshd.daemon.tasks.plugin;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class HeldCallsTest {
  private static final String REQUEST = "IpamDriver.RequestAddress";
  private static final String RELEASE = "IpamDriver.ReleaseAddress";

  private final List<String> done = new ArrayList<>();

  private boolean defer(HeldCalls held, String method) throws IOException, InterruptedException {
    return held.defer(method, () -> done.add(method));
  }

  @Test
  void requestWaitsUntilEarlierRemovalsAreDone() throws Exception {
    HeldCalls held = new HeldCalls(Duration.ofHours(1));
    assertFalse(defer(held, "Plugin.Activate"));
    assertTrue(defer(held, "NetworkDriver.Leave"));
    assertTrue(defer(held, RELEASE));
    FutureTask<List<String>> request =
        new FutureTask<>(() -> defer(held, REQUEST) ? List.of() : List.copyOf(done));
    Thread caller = Thread.ofPlatform().start(request);
    await().until(() -> caller.getState() == Thread.State.TIMED_WAITING);
    assertEquals(List.of(), done);

    held.release();

    assertEquals(List.of("NetworkDriver.Leave", RELEASE), request.get());
    assertFalse(defer(held, RELEASE));
  }

  @Test
  void afterTheLimitRequestsAreRefusedButRemovalsAreKept() throws Exception {
    HeldCalls held = new HeldCalls(Duration.ZERO);
    IOException refusal = assertThrows(IOException.class, () -> defer(held, REQUEST));
    assertTrue(String.valueOf(refusal.getMessage()).startsWith(MissedStarts.NOT_READY));
    assertTrue(defer(held, RELEASE));

    held.release();

    assertEquals(List.of(RELEASE), done);
    assertFalse(defer(held, REQUEST));
  }
}
