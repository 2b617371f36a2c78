package io.meshd.daemon.tasks.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.tasks.runtime.StoredTask;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Asks a server in a neighbouring namespace, which answers with the address that it saw. */
@Tag("root")
class EmbeddedDnsTest {
  private static final String SERVER = "172.18.0.1";
  private static final String TASK = "172.18.0.3";

  /** Answers three datagrams and one connection with who asked. */
  private static final String ANSWER =
      """
      import socket, sys
      udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
      tcp = socket.socket()
      for each in udp, tcp: each.bind((sys.argv[1], 53))
      tcp.listen()
      print('ready', flush=True)
      for _ in range(3):
        asked, client = udp.recvfrom(99)
        udp.sendto(client[0].encode(), client)
      connection, client = tcp.accept()
      connection.sendall(client[0].encode())
      """;

  /** Asks by turns at 127.0.0.11 and at the server, from one port; then over TCP. */
  private static final String ASK =
      """
      import socket, sys
      def ask(kind, server, port):
        asking = socket.socket(socket.AF_INET, kind)
        asking.settimeout(10)
        asking.bind(('', port))
        asking.connect((server, 53))
        asking.send(b'?')
        print(server, 'saw', asking.recv(99).decode())
        asking.close()
      for server in '127.0.0.11', sys.argv[1], '127.0.0.11': ask(socket.SOCK_DGRAM, server, 4000)
      ask(socket.SOCK_STREAM, '127.0.0.11', 0)
      """;

  private ScratchNamespaces scratch;
  private Path task;
  private Path node;

  @BeforeEach
  void connect() throws Exception {
    scratch = new ScratchNamespaces();
    task = scratch.make("task");
    node = scratch.make("node");
    ScratchNamespaces.ip(
        task,
        "link add name eth0 type veth peer name node0 netns " + node,
        "address add " + TASK + "/16 dev eth0",
        "link set dev eth0 up");
    ScratchNamespaces.ip(node, "address add " + SERVER + "/16 dev node0", "link set dev node0 up");
  }

  @AfterEach
  void remove() throws Exception {
    scratch.close();
  }

  @Test
  void firstReachableNameServerAnswersAtDockersAddress() throws Exception {
    StoredTask stored = StoredTask.accepted(TaskNode.task("true"), TASK);
    for (int repeated = 0; repeated < 2; repeated++) {
      EmbeddedDns.redirect(stored, List.of("127.0.0.1", "fd00::1", SERVER, "10.0.0.1"), task);
    }
    Process server =
        new ProcessBuilder("nsenter", "--net=" + node, "python3", "-c", ANSWER, SERVER)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (var said = server.inputReader()) {
      assertEquals("ready", said.readLine());
      assertEquals(
          """
          127.0.0.11 saw 172.18.0.3
          172.18.0.1 saw 172.18.0.3
          127.0.0.11 saw 172.18.0.3
          127.0.0.11 saw 172.18.0.3
          """,
          ScratchNamespaces.in(task, "python3", "-c", ASK, SERVER).out());
    } finally {
      server.destroyForcibly().waitFor();
    }
  }

  @Test
  void nftShowsTheRules() throws Exception {
    StoredTask stored = StoredTask.accepted(TaskNode.task("true"), TASK);
    EmbeddedDns.redirect(stored, List.of(SERVER), task);
    String all =
        ScratchNamespaces.in(task, "/usr/sbin/nft", "list", "table", "ip", "meshd_dns").out();
    assertEquals(
        List.of(
            "ip daddr != 172.18.0.1 ip daddr != 127.0.0.11 notrack",
            "iifname != \"lo\" ip daddr 127.0.0.0/8 drop",
            "ip saddr != 172.18.0.1 notrack",
            "ip daddr 127.0.0.11 udp dport 53 dnat to 172.18.0.1",
            "ip daddr 127.0.0.11 tcp dport 53 dnat to 172.18.0.1",
            "ip saddr 127.0.0.0/8 ip daddr 172.18.0.1 snat to 172.18.0.3"),
        all.lines().map(String::strip).filter(line -> line.matches("(ip|iifname) .*")).toList());
  }
}
