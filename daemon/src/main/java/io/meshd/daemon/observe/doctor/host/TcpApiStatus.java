package io.meshd.daemon.observe.doctor.host;

import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of the API over TCP, on a node that has {@code api-addr}.
 *
 * @param problem what is wrong with the files or the port, or null
 * @param certificates the server's chain and the trusted CAs
 */
public record TcpApiStatus(int port, @Nullable String problem, List<InUse> certificates) {

  /** A certificate, and the file that it was read from. */
  public record InUse(Path file, X509Certificate certificate) {}
}
