package io.meshd.daemon.node.role;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.api.Nodes;
import io.meshd.api.Swarm;
import io.meshd.daemon.cluster.backup.Backup;
import io.meshd.daemon.cluster.control.TestManager;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ControlAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullAndEmptySource;
import org.junit.jupiter.params.provider.ValueSource;

class SwarmRequestsTest {
  private static final InetSocketAddress OWN =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 2399);

  @ParameterizedTest
  @NullAndEmptySource
  @ValueSource(strings = {"0.0.0.0:2377", "0.0.0.0", "127.0.0.1:2399"})
  void listensWhereConfigurationSays(String asked) {
    assertNull(SwarmRequests.otherListenAddress(asked, OWN));
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1:2377, 0.0.0.0, 127.0.0.1:2377",
    "lo, 0.0.0.0, 127.0.0.1:2377",
    "127.0.0.1, ::, 127.0.0.1:2377",
    "127.0.0.1:2378, 0.0.0.0, 127.0.0.1:2378",
    "0.0.0.0:2378, 0.0.0.0, 0.0.0.0:2378",
    "[::]:2378, 0.0.0.0, [::]:2378",
    "lo:2377, 127.0.0.2, 127.0.0.1:2377",
  })
  void listensWhereRequestSays(String asked, String configured, @Nullable String other) {
    InetSocketAddress own = new InetSocketAddress(configured, 2377);
    assertEquals(other, SwarmRequests.otherListenAddress(asked, own));
  }

  @ParameterizedTest
  @ValueSource(strings = {"192.0.2.77:2377", "nosuch0", "0.0.0.0:70000"})
  void refusesToListenElsewhere(String asked) {
    assertThrows(ApiException.class, () -> SwarmRequests.otherListenAddress(asked, OWN), asked);
  }

  @ParameterizedTest
  @CsvSource({"127.0.0.1, 127.0.0.1:2399", "127.0.0.1:2400, 127.0.0.1:2400"})
  void movedManagerAdvertisesPortWhereItListens(String asked, String control) {
    Backup backup = new Backup(head("192.0.2.1:2377", null), ClusterState.empty());
    assertEquals(
        control, SwarmRequests.moved(backup, asked, OWN.getPort()).head().controlAddress());
  }

  private static Backup.Head head(String control, @Nullable String listen) {
    String ip = ControlAddress.parse(control).ip();
    return new Backup.Head("", "n1", "c", List.of(), ip, control, ip, 4789, listen);
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1:2377, 127.0.0.1:2377, , 127.0.0.1:2377",
    "192.0.2.1:2377, 192.0.2.1:2377, 127.0.0.1, 127.0.0.1:2377",
    "192.0.2.1:2400, 0.0.0.0:2400, , 0.0.0.0:2400",
    "192.0.2.1:2400, 0.0.0.0:2400, 127.0.0.1, 0.0.0.0:2377",
    "192.0.2.1:2377, 127.0.0.1:2377, , 127.0.0.1:2377",
    "192.0.2.1:2377, 192.0.2.77:2377, 127.0.0.1, 127.0.0.1:2377",
  })
  void restoredManagerKeepsItsListenAddress(
      String control, String listen, @Nullable String movedTo, String expected) throws IOException {
    Backup backup = new Backup(head(control, listen), ClusterState.empty());
    Backup restored = movedTo == null ? backup : SwarmRequests.moved(backup, movedTo, 2377);
    assertEquals(
        expected,
        SwarmRequests.restoredListenAddress(restored.head(), new InetSocketAddress(2377)));
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1:2399,",
    "127.0.0.1:2400, 127.0.0.1:2400",
    "192.0.2.77:2400,",
  })
  void restoredManagerListensWhereNodesKnowIt(String known, @Nullable String other)
      throws IOException {
    assertEquals(other, SwarmRequests.restoredListenAddress(head(known, null), OWN));
  }

  @Test
  void advertisesItsOnlyListenAddressByDefault() {
    Nodes.NodeDescription node = TestManager.description("n1");
    Swarm.InitRequest init =
        new Swarm.InitRequest("lo", "", null, 0, List.of(), 24, false, null, false, "active");
    assertEquals("127.0.0.1", SwarmRequests.plan(init, node, 2377).advertiseAddress());
    Swarm.JoinRequest join =
        new Swarm.JoinRequest("lo", "", null, List.of("192.0.2.1"), "token", null);
    assertEquals("127.0.0.1", SwarmRequests.applicant(join, node, 2377).advertiseAddress());
  }

  @Test
  void recoveredManagerListensOnAllAddressesUnlessOneIsGiven() throws IOException {
    InetSocketAddress all = new InetSocketAddress(2377);
    assertNull(SwarmRequests.restoredListenAddress(head("127.0.0.1:2377", null), all));
    assertNull(SwarmRequests.forcedListenAddress("0.0.0.0:2377", all));
    assertEquals("127.0.0.1:2377", SwarmRequests.forcedListenAddress("lo", all));
  }

  @Test
  void joinWarnsOfAddressTranslationUnlessAddressIsGiven() {
    assertEquals(
        List.of(
            "this node advertises 10.0.0.2, but the manager sees it at 198.51.100.2. If that is"
                + " address translation (NAT), the other nodes cannot reach this one: run swarm"
                + " leave, then join again with --advertise-addr 198.51.100.2"),
        SwarmRequests.warnings(joining(""), "10.0.0.2", "198.51.100.2"));
    assertEquals(List.of(), SwarmRequests.warnings(joining(""), "10.0.0.2", null));
    assertEquals(
        List.of(), SwarmRequests.warnings(joining("10.0.0.2"), "10.0.0.2", "198.51.100.2"));
  }

  private static Swarm.JoinRequest joining(String advertised) {
    return new Swarm.JoinRequest(null, advertised, null, List.of("192.0.2.1"), "token", null);
  }

  @Test
  void forceNewClusterKeepsListenPort() {
    assertNull(SwarmRequests.forcedListenAddress("127.0.0.1:2399", OWN));
    assertEquals("[::]:2399", SwarmRequests.forcedListenAddress("[::]:2399", OWN));
    assertEquals(
        "--listen-addr lo:2400: --force-new-cluster keeps listening on 127.0.0.1:2399; omit the"
            + " flag",
        assertThrows(ApiException.class, () -> SwarmRequests.forcedListenAddress("lo:2400", OWN))
            .text());
  }

  private static Swarm.InitRequest forced(
      @Nullable String advertise, @Nullable String dataPath, int dataPort, List<String> pools) {
    return new Swarm.InitRequest(
        "0.0.0.0:2377", advertise, dataPath, dataPort, pools, 24, true, null, false, "active");
  }

  private static void keep(Swarm.InitRequest request) {
    SwarmRequests.requireKept(request, "127.0.0.1:2377", "127.0.0.1", 4789);
  }

  @Test
  void forceNewClusterRefusesNewAddresses() {
    assertDoesNotThrow(() -> keep(forced("", "", 0, List.of())));
    assertDoesNotThrow(() -> keep(forced(null, null, 4789, List.of())));
    assertDoesNotThrow(() -> keep(forced("127.0.0.1", "lo", 0, List.of())));
    assertDoesNotThrow(
        () ->
            SwarmRequests.requireKept(
                forced("lo", "", 0, List.of()), "127.0.0.1:2400", "127.0.0.1", 4789));
    for (Swarm.InitRequest other :
        List.of(
            forced("127.0.0.1:2378", "", 0, List.of()),
            forced("192.0.2.77", "", 0, List.of()),
            forced("", "192.0.2.77", 0, List.of()),
            forced("", "", 4790, List.of()),
            forced("", "", 0, List.of("10.20.0.0/16")))) {
      assertThrows(ApiException.class, () -> keep(other), other.toString());
    }
    assertEquals(
        "--advertise-addr 127.0.0.1:2378: --force-new-cluster keeps 127.0.0.1:2377, which the"
            + " cluster uses to reach this node; omit the flag. To move the cluster to another"
            + " address: meshctl swarm backup FILE, swarm leave --force, swarm restore"
            + " --advertise-addr NEW FILE",
        assertThrows(ApiException.class, () -> keep(forced("127.0.0.1:2378", "", 0, List.of())))
            .text());
  }
}
