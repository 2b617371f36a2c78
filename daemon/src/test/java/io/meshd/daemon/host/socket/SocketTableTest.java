package io.meshd.daemon.host.socket;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.host.socket.SocketTable.Entry;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("root")
class SocketTableTest {
  private static final int ESTABLISHED = 1;

  private static InetSocketAddress at(String address, int port) {
    return new InetSocketAddress(InetAddress.ofLiteral(address), port);
  }

  private static ServerSocketChannel listen(StandardProtocolFamily family, InetSocketAddress at)
      throws IOException {
    return ServerSocketChannel.open(family).bind(at);
  }

  @Test
  void netlinkAndProcListSameServers() throws Exception {
    try (ScratchNamespaces scratch = new ScratchNamespaces()) {
      Path netns = scratch.make("task");
      ScratchNamespaces.ip(netns, "link set lo up", "addr add 10.1.0.5/24 dev lo");
      Netns.call(netns, SocketTableTest::compareTables);
    }
  }

  private static boolean compareTables() throws IOException {
    try (var _ = listen(StandardProtocolFamily.INET, at("10.1.0.5", 80));
        var _ = listen(StandardProtocolFamily.INET6, at("10.1.0.5", 50_000));
        var _ = listen(StandardProtocolFamily.INET6, at("::1", 443));
        var _ = SocketChannel.open(at("10.1.0.5", 80))) {
      SocketTable table = SocketTable.ofThisThread();

      List<Entry> servers = table.tcpServersByNetlink();

      assertEquals(
          Set.of(at("10.1.0.5", 80), at("10.1.0.5", 50_000), at("::1", 443)),
          servers.stream().map(s -> new InetSocketAddress(s.address(), s.port())).collect(toSet()));
      List<Entry> all = table.all("tcp");
      assertEquals(5, all.size(), "both ends of the connection too: " + all);
      assertEquals(
          Set.copyOf(servers), all.stream().filter(s -> s.state() != ESTABLISHED).collect(toSet()));
      return true;
    }
  }

  @Test
  void processThatIsGoneHasNoTable() {
    assertThrows(IOException.class, () -> SocketTable.ofProcess(Long.MAX_VALUE).servers("tcp"));
  }
}
