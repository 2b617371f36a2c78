package io.meshd.daemon.cluster.control;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.http.HttpConnectTimeoutException;
import java.security.cert.CertificateExpiredException;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class BusyNodeExceptionTest {
  @Test
  void timeoutsAndBrokenConnectionsLookLikeBusyNodes() {
    // The JDK's HTTP client gives its time-outs this cause.
    assertTrue(isLikely(new HttpConnectTimeoutException("timed out"), new ConnectException()));
    assertTrue(isLikely(new SSLHandshakeException("terminated"), new EOFException()));
    assertTrue(isLikely(new IOException("reset"), new SocketException("Connection reset")));
  }

  @Test
  void otherFailuresAreFaults() {
    assertFalse(isLikely(new ConnectException("refused"), new IOException()));
    assertFalse(isLikely(new SSLHandshakeException("x"), new CertificateExpiredException()));
  }

  private static boolean isLikely(IOException error, Exception cause) {
    error.initCause(cause);
    return BusyNodeException.isLikely(error);
  }
}
