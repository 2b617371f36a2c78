package io.meshd.daemon.tasks.reconcile;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestedPullsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          dial tcp 192.0.2.9:5000: connect: connection refused | true
          received unexpected HTTP status: 503 Service Unavailable | true
          net/http: TLS handshake timeout | true
          manifest for app:2 not found: manifest unknown | false
          pull access denied for app, repository does not exist | false
          dial tcp: lookup registry.example: no such host | false
          """)
  void onlyErrorsOfAnOutageAreRetried(String error, boolean retried) {
    assertEquals(retried, RequestedPulls.mayPass(error));
  }
}
