package io.meshd.daemon.host.socket;

import io.meshd.daemon.host.linux.ResolvConf;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.util.List;

/**
 * The host's resolver on a loopback address of its own, such as 127.0.0.53. It may not be running
 * yet, and could not start beside a socket that has port 53 on all addresses.
 */
public final class StubResolver {
  private static final int PORT = 53;

  private StubResolver() {}

  /**
   * The addresses on which a port must stay free for it. 127.0.0.1 is not among them: a host names
   * that address to use the published service itself.
   */
  public static List<InetAddress> addresses(int port) throws IOException {
    if (port != PORT) {
      return List.of();
    }
    // systemd-resolved writes the link's target only when it starts.
    boolean resolved =
        Files.isSymbolicLink(ResolvConf.HOST)
            && Files.readSymbolicLink(ResolvConf.HOST).endsWith("stub-resolv.conf");
    List<String> servers =
        resolved
            ? List.of("127.0.0.53", "127.0.0.54")
            : ResolvConf.loopback(ResolvConf.read(ResolvConf.HOST).nameservers());
    return servers.stream()
        .filter(server -> server.startsWith("127.") && !server.equals("127.0.0.1"))
        .map(InetAddress::ofLiteral)
        .toList();
  }
}
