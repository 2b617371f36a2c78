package io.meshd.daemon.cluster.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.RoundTrip;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClientsByLimitTest {
  private static final RoundTrip SLOW = new RoundTrip(Duration.ofSeconds(2), false);

  private final AtomicLong nanos = new AtomicLong();
  private final ClientsByLimit clients =
      new ClientsByLimit(
          Duration.ofSeconds(2),
          limit -> HttpClient.newBuilder().connectTimeout(limit).build(),
          nanos::get);

  @AfterEach
  void close() {
    clients.all().forEach(HttpClient::close);
  }

  private void pass(int seconds) {
    nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
  }

  @ParameterizedTest
  @CsvSource({"0,false,2", "300,false,2", "0,true,4", "2000,false,8", "5000,true,32"})
  void limitDoublesUntilItAllowsForTheLink(int millis, boolean lossy, int seconds) {
    HttpClient client = clients.over(new RoundTrip(Duration.ofMillis(millis), lossy));

    assertEquals(Duration.ofSeconds(seconds), client.connectTimeout().orElseThrow());
  }

  @Test
  void clientOfASlowLinkStaysWhileItIsUsed() {
    HttpClient slow = clients.over(SLOW);
    for (int i = 0; i < 3; i++) {
      pass(50);
      var _ = clients.over(RoundTrip.NONE);
      assertSame(slow, clients.over(SLOW));
    }
  }

  @Test
  void clientOfASlowLinkGoesAMinuteAfterItsLastUse() throws InterruptedException {
    HttpClient usual = clients.over(RoundTrip.NONE);
    HttpClient slow = clients.over(SLOW);

    pass(61);

    assertSame(usual, clients.over(RoundTrip.NONE));
    assertEquals(List.of(usual), clients.all());
    assertTrue(slow.awaitTermination(Duration.ofSeconds(90)));
    assertNotSame(slow, clients.over(SLOW));
  }
}
