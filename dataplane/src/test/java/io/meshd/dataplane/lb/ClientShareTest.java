package io.meshd.dataplane.lb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.ForwardingSpec.Balancing;
import io.meshd.dataplane.ForwardingSpec.VipBackend;
import io.meshd.dataplane.ForwardingSpec.VirtualService;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.MacAddress;
import io.meshd.dataplane.wire.TcpHeader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Greedy clients that want all flows of a node, beside one that wants a few. The test sets the
 * time.
 */
@Tag("slow")
class ClientShareTest {
  private static final int CAPACITY = 1 << 14;
  private static final int TCP = 6;
  private static final int UDP = 17;
  private static final int GREEDY = 50;
  private static final int ALSO_GREEDY = 51;
  private static final int NEIGHBOR = 60;
  private static final int ROUTED = 1000;
  private static final int VIP = 100;
  private static final int BACKEND = 5;

  private final SplittableRandom random = new SplittableRandom(3);
  private final BalancedFlow flow = new BalancedFlow();
  private long seconds = 1000;
  private int made;
  private LoadBalancer balancer;
  private ServiceTable service;

  @BeforeEach
  void open() throws IOException {
    balancer = LoadBalancer.open(null, CAPACITY, () -> seconds * 1_000_000_000);
    Address vip = new Address(new Ipv4Address(VIP), new MacAddress(VIP));
    VipBackend backend = new VipBackend("t", new Ipv4Address(BACKEND), 100, false, 0);
    service =
        balancer.service(
            1,
            new VirtualService("s", "s", vip, Balancing.DEFAULT, List.of(backend), false),
            ip -> true,
            ip -> false);
  }

  @AfterEach
  void close() {
    balancer.close();
  }

  @Test
  void greedyClientTakesNoConnectionFromOthers() {
    for (int i = 0; i < CAPACITY / 4; i++) {
      for (int more = 0; more < 8; more++) {
        connect(GREEDY);
      }
      assertEquals(LoadBalancer.Opening.OPENED, connect(NEIGHBOR));
    }
    assertEquals(LoadBalancer.Opening.SHARE_USED, connect(GREEDY));
    Map<Integer, Integer> flows = flows();
    assertEquals(CAPACITY / 4, flows.getOrDefault(NEIGHBOR, 0));
    assertTrue(flows.getOrDefault(GREEDY, 0) >= CAPACITY / 3, flows.toString());
    assertEquals(0, counter("flows.evicted"));
  }

  @Test
  void twoGreedyClientsGetAThirdEach() {
    for (int i = 0; i < CAPACITY; i++) {
      connect(GREEDY);
      connect(ALSO_GREEDY);
    }
    Map<Integer, Integer> flows = flows();
    assertEquals(CAPACITY / 3.0, flows.getOrDefault(GREEDY, 0), 2);
    assertEquals(CAPACITY / 3.0, flows.getOrDefault(ALSO_GREEDY, 0), 2);
  }

  @Test
  void routerHasOneShareForAllItsClientsAndItself() {
    for (int i = 0; i < CAPACITY; i++) {
      connect(ROUTED + i, GREEDY);
    }
    assertEquals(CAPACITY / 2.0, (double) counter("flows.active"), 2);
    assertEquals(LoadBalancer.Opening.SHARE_USED, connect(GREEDY));
    assertEquals(LoadBalancer.Opening.OPENED, connect(NEIGHBOR));

    balancer.use((vni, ip) -> false);
    for (int i = 0; i < 10; i++) {
      pass(FlowTable.LEFT_SECONDS + 1);
    }
    assertEquals(LoadBalancer.Opening.OPENED, connect(ROUTED, GREEDY));
  }

  @Test
  void greedyClientLeavesOthersAPartOfItsRoutersShare() {
    for (int i = 0; i < CAPACITY; i++) {
      connect(ROUTED, GREEDY);
    }
    assertEquals(CAPACITY / 3.0, (double) counter("flows.active"), 2);
    assertEquals(LoadBalancer.Opening.OPENED, connect(ROUTED + 1, GREEDY));
  }

  @Test
  void synFloodThroughARouterEvictsOnlyThatRoutersAttempts() {
    open(NEIGHBOR, NEIGHBOR, TCP, FlowState.SYN_SENT);
    for (int i = 1; i < 2 * CAPACITY; i++) {
      open(ROUTED + i, GREEDY, TCP, FlowState.SYN_SENT);
    }
    assertEquals(LoadBalancer.Opening.OPENED, connect(ROUTED, GREEDY));
    assertEquals(1, flows().getOrDefault(NEIGHBOR, 0));
  }

  /** The client sends 5,800 a second, each from a port of its own. */
  @Test
  void newUdpFlowsEvictTheSameClientsOldOnes() {
    for (int second = 0; second < 60; second++) {
      for (int i = 0; i < 5800; i++) {
        assertEquals(LoadBalancer.Opening.OPENED, ask(GREEDY));
      }
      assertEquals(LoadBalancer.Opening.OPENED, ask(NEIGHBOR));
      assertEquals(LoadBalancer.Opening.OPENED, connect(NEIGHBOR));
      seconds++;
      balancer.tick();
    }
    Map<Integer, Integer> flows = flows();
    assertTrue(flows.getOrDefault(GREEDY, 0) <= CAPACITY / 2, flows.toString());
    assertTrue(flows.getOrDefault(NEIGHBOR, 0) >= 60 + 30, "none was evicted for others: " + flows);
  }

  /** Each client has one flow, so none has used up its share. */
  @Test
  void fullTableEvictsAttemptsButNoConnection() {
    for (int i = 1; i < CAPACITY; i++) {
      assertEquals(LoadBalancer.Opening.OPENED, connect(ROUTED + i));
    }
    assertEquals(LoadBalancer.Opening.OPENED, open(GREEDY, GREEDY, TCP, FlowState.SYN_SENT));

    // Each try searches the next part of the table.
    for (int i = 0; i < CAPACITY && connect(NEIGHBOR) == LoadBalancer.Opening.FULL; i++) {}
    Map<Integer, Integer> flows = flows();
    assertEquals(0, flows.getOrDefault(GREEDY, 0));
    assertEquals(1, flows.getOrDefault(NEIGHBOR, 0));

    assertEquals(LoadBalancer.Opening.FULL, connect(ALSO_GREEDY));
    assertEquals(flows, flows());
    assertEquals(1, counter("flows.evicted"));
    assertEquals(CAPACITY, counter("flows.opened") - counter("flows.closed"));
  }

  @Test
  void flowsOfRemovedEndpointsExpire() {
    connect(GREEDY);
    connect(NEIGHBOR);
    balancer.use((vni, ip) -> ip != GREEDY);
    pass(FlowTable.LEFT_SECONDS);
    assertEquals(Map.of(GREEDY, 1, NEIGHBOR, 1), flows());
    pass(1);
    assertEquals(Map.of(NEIGHBOR, 1), flows());
    balancer.use((vni, ip) -> ip != BACKEND);
    pass(1);
    assertEquals(Map.of(), flows());
    assertEquals(2, counter("flows.closed"));
  }

  @Test
  void countsAdoptedFlowsAfterARestart() throws IOException {
    Path file = Files.createTempFile("flows", "");
    try {
      try (FlowTable table = FlowTable.open(file, 1024)) {
        while (!table.hasUsedShare(1, GREEDY)) {
          flow.begin(1, TCP, made % 2 == 0 ? GREEDY : ROUTED, VIP, ++made, FlowState.SYN_SENT);
          flow.sentBy(GREEDY);
          flow.backend = BACKEND;
          assertEquals(FlowTable.Insertion.DONE, table.insert(flow, 0));
        }
      }
      try (FlowTable table = FlowTable.open(file, 1024)) {
        assertEquals(512, table.size());
        assertTrue(table.hasUsedShare(1, GREEDY));
      }
    } finally {
      Files.delete(file);
    }
  }

  private void pass(int more) {
    seconds += more;
    balancer.tick();
  }

  private LoadBalancer.Opening connect(int client) {
    return connect(client, client);
  }

  private LoadBalancer.Opening connect(int client, int sender) {
    LoadBalancer.Opening opening = open(client, sender, TCP, FlowState.SYN_SENT);
    if (opening == LoadBalancer.Opening.OPENED) {
      int now = balancer.nowSeconds();
      balancer.flows().track(flow, false, TcpHeader.SYN | TcpHeader.ACK, now);
      balancer.flows().track(flow, true, TcpHeader.ACK, now);
    }
    return opening;
  }

  private LoadBalancer.Opening ask(int client) {
    LoadBalancer.Opening opening = open(client, client, UDP, FlowState.UNREPLIED);
    if (opening == LoadBalancer.Opening.OPENED) {
      balancer.flows().track(flow, false, -1, balancer.nowSeconds());
    }
    return opening;
  }

  private LoadBalancer.Opening open(int client, int sender, int protocol, FlowState state) {
    flow.begin(1, protocol, client, VIP, ++made, state);
    flow.sentBy(sender);
    return balancer.open(flow, service, random);
  }

  private Map<Integer, Integer> flows() {
    Map<Integer, Integer> byClient = new HashMap<>();
    balancer.flows().each(new BalancedFlow(), one -> byClient.merge(one.client(), 1, Integer::sum));
    return byClient;
  }

  private long counter(String name) {
    Map<String, Long> totals = new HashMap<>();
    balancer.addTo(totals);
    return totals.getOrDefault(name, -1L);
  }
}
