package io.meshd.daemon.network.dns;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The programs around the server in a test: dig queries it, and dnsmasq is its upstream resolver.
 */
final class DnsPrograms implements AutoCloseable {
  /** Where dnsmasq listens. */
  static final String OUTSIDE = "127.53.9.1";

  private final List<Process> started = new ArrayList<>();

  /**
   * Runs dig once and returns its output. Waits 60 s, unless {@code words} say otherwise; they may
   * also name another server.
   */
  static String dig(String from, String server, int port, String... words) throws Exception {
    List<String> line = new ArrayList<>(List.of("dig", "-b", from, "-p", "" + port));
    line.addAll(List.of("+tries=1", "+timeout=60"));
    if (List.of(words).stream().noneMatch(word -> word.startsWith("@"))) {
      line.add("@" + server);
    }
    line.addAll(List.of(words));
    Process process = new ProcessBuilder(line).redirectErrorStream(true).start();
    String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertTrue(process.waitFor(90, TimeUnit.SECONDS));
    return out;
  }

  /**
   * Starts a dnsmasq on loopback.
   *
   * @param options each with one or more lines
   * @return its port, once it accepts connections
   */
  int dnsmasq(String... options) throws IOException {
    int free = freePort();
    List<String> line = new ArrayList<>();
    line.addAll(List.of("dnsmasq", "-k", "-p", "" + free, "--listen-address=" + OUTSIDE));
    line.addAll(List.of("--bind-interfaces", "--no-resolv", "--no-hosts", "--pid-file"));
    List.of(options).forEach(option -> line.addAll(option.lines().toList()));
    started.add(
        new ProcessBuilder(line)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start());
    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> {
              try (Socket socket = new Socket(OUTSIDE, free)) {
                return socket.isConnected();
              } catch (IOException e) {
                return false;
              }
            });
    return free;
  }

  /** A port that no other program uses, for TCP or for UDP. */
  static int freePort() throws IOException {
    while (true) {
      try (ServerSocket tcp = new ServerSocket(0);
          DatagramSocket udp = new DatagramSocket(tcp.getLocalPort())) {
        return udp.getLocalPort();
      } catch (BindException _) {
        // another program has it for UDP
      }
    }
  }

  @Override
  public void close() {
    started.forEach(Process::destroyForcibly);
  }
}
