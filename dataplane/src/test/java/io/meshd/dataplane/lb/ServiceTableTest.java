package io.meshd.dataplane.lb;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.ForwardingSpec.Balancing;
import io.meshd.dataplane.ForwardingSpec.Choice;
import io.meshd.dataplane.ForwardingSpec.VipBackend;
import io.meshd.dataplane.ForwardingSpec.VirtualService;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.MacAddress;
import io.meshd.dataplane.RoundTrip;
import io.meshd.dataplane.wire.TcpHeader;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which backends get new flows. The backends are 1, 2 and 3; 1 is on this node. */
class ServiceTableTest {
  private static final int FLOWS = 6000;
  private static final int TCP = 6;
  private static final int PORT = Ejections.port(TCP, 80);
  private static final Address VIP = new Address(new Ipv4Address(100), new MacAddress(100));
  private final SplittableRandom random = new SplittableRandom(2);
  private LoadBalancer balancer;
  private long millis = 1_000_000;

  @BeforeEach
  void open() throws IOException {
    balancer = LoadBalancer.open(null, 1 << 14, () -> millis * 1_000_000);
  }

  @AfterEach
  void close() {
    balancer.close();
  }

  @Test
  void flowsAreSpreadEvenlyAndByWeight() {
    assertShares(Map.of(1, 0.33, 2, 0.33, 3, 0.33), 0.03, one(1), one(2), one(3));
    assertShares(
        Map.of(4, 0.1, 5, 0.3, 6, 0.6), 0.03, weighted(4, 10), weighted(5, 30), weighted(6, 60));
  }

  /** A Maglev table has 262 KB; keeping those of all past services would fill the heap. */
  @Test
  void maglevTablesAreFreedWithTheirServices() {
    Balancing byClient = new Balancing(Choice.CLIENT_ADDRESS, false, 0, true);
    long before = heap();
    for (int i = 0; i < 100; i++) {
      balancer.beginSpec();
      balancer.service(
          1,
          new VirtualService("s" + i, "s" + i, VIP, byClient, List.of(one(1), one(2 + i)), false),
          ip -> true,
          ip -> false);
    }
    assertTrue(heap() - before < 5 << 20, "more than 5 MB are still held");
  }

  private static long heap() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  @Test
  void drainingOrWeightlessBackendGetsNoNewFlows() {
    VipBackend draining = new VipBackend("t2", new Ipv4Address(2), 100, true, 0);
    ServiceTable service = service(Balancing.DEFAULT, one(1), draining, weighted(3, 0));
    assertEquals(Map.of(1, FLOWS), open(service, FLOWS));
    assertTrue(service.has(2));
    assertTrue(service.has(3));
    assertFalse(service.has(4));
  }

  @Test
  void newBackendStartsWithATenthOfItsShare() {
    long now = System.currentTimeMillis();
    Balancing slow = new Balancing(Choice.FEWEST_FLOWS, false, 3_600_000_000_000L, true);
    VipBackend young = new VipBackend("t2", new Ipv4Address(2), 100, false, now);
    VipBackend old = new VipBackend("t1", new Ipv4Address(1), 100, false, now - 3_600_000);
    Map<Integer, Integer> shares = open(service(slow, old, young), FLOWS);
    assertEquals(0.1 / 1.1, share(shares, 2), 0.03);
  }

  @Test
  void remoteBackendsServeOnlyWithoutLocalOnes() {
    Balancing local = new Balancing(Choice.FEWEST_FLOWS, true, 0, true);
    ServiceTable service = service(local, one(1), one(2), one(3));
    assertEquals(Map.of(1, 100), open(service, 100));
    fail(service, 1);
    assertEquals(2, open(service, 100).size());
    millis += 1000;
    Balancing sticky = new Balancing(Choice.CLIENT_ADDRESS, true, 0, true);
    assertEquals(List.of(2), List.of(choose(service(sticky, one(2)), 7)));
    assertEquals(List.of(1), List.of(choose(service(sticky, one(1), one(2)), 7)));
  }

  @Test
  void otherSitesServeOnlyWhileNoBackendOfThisSiteWorks() {
    for (Choice choice : Choice.values()) {
      Balancing site = new Balancing(choice, true, Set.of("t1", "t2"), 0, true);
      ServiceTable service = service(site, one(1), one(2), one(3), one(4));
      assertEquals(Set.of(1), chosenByClients(service));
      fail(service, 1);
      assertEquals(Set.of(2), chosenByClients(service));
      fail(service, 2);
      assertEquals(Set.of(3, 4), chosenByClients(service));
      millis += 60_000;
      Balancing withoutLocal = new Balancing(choice, false, site.sameSite(), 0, true);
      assertEquals(Set.of(1, 2), chosenByClients(service(withoutLocal, one(1), one(2), one(3))));
    }
  }

  private Set<Integer> chosenByClients(ServiceTable service) {
    return IntStream.range(0, 200)
        .mapToObj(client -> service.choose(client, Ejections.port(TCP, 1), 0, 0, millis, random))
        .map(chosen -> requireNonNull(chosen).ip())
        .collect(Collectors.toSet());
  }

  @Test
  void unansweredSynWaitsForAffinityAndForTheRoundTrip() {
    ServiceTable plain = service(Balancing.DEFAULT, one(1), one(2));
    ServiceTable sticky = service(new Balancing(Choice.CLIENT_ADDRESS, false, 0, true), one(1));
    balancer.useRoundTrips(vtep -> new RoundTrip(Duration.ofMillis(vtep), false));
    BalancedFlow flow = new BalancedFlow();
    flow.begin(1, TCP, 50, 100, 1, FlowState.SYN_SENT);
    var _ = opened(flow, plain);
    millis += 1000;
    assertTrue(balancer.isUnanswered(flow, plain, 300));
    assertFalse(balancer.isUnanswered(flow, plain, 2000));
    assertFalse(balancer.isUnanswered(flow, sticky, 0));
    millis += 2000;
    assertTrue(balancer.isUnanswered(flow, plain, 2000));
    assertTrue(balancer.isUnanswered(flow, sticky, 300));
    assertFalse(balancer.isUnanswered(flow, sticky, 2000));
  }

  @Test
  void refusingBackendsAreEjectedWithBackOffButNeverAll() {
    ServiceTable service = service(Balancing.DEFAULT, one(1), one(2));
    for (int backOff : new int[] {1000, 2000, 4000, 8000, 8000}) {
      fail(service, 1);
      assertEquals(Map.of(2, 50), open(service, 50));
      millis += backOff - 1;
      assertEquals(Map.of(2, 50), open(service, 50));
      millis += 1;
      assertTrue(open(service, 50).containsKey(1), "tried again after " + backOff);
    }
    assertEquals(List.of("1/tcp"), service.candidates()[0].load().flows(millis).failingPorts());
    assertEquals(List.of(), service.candidates()[0].load().flows(millis + 2000).failingPorts());
    fail(service, 1);
    fail(service, 2);
    assertEquals(2, open(service, 200).size(), "if all are ejected, all are used");
    Balancing without = new Balancing(Choice.FEWEST_FLOWS, false, 0, false);
    assertEquals(2, open(service(without, one(1), one(2)), 200).size());
  }

  @Test
  void clientKeepsItsBackendWhenOthersChange() {
    Balancing sticky = new Balancing(Choice.CLIENT_ADDRESS, false, 0, true);
    ServiceTable all = service(sticky, one(1), one(2), one(3));
    ServiceTable without = service(sticky, one(3), one(1));
    int stayed = 0;
    int others = 0;
    for (int client = 0; client < 3000; client++) {
      int chosen = choose(all, client);
      assertEquals(chosen, choose(all, client));
      if (chosen != 2) {
        others++;
        stayed += choose(without, client) == chosen ? 1 : 0;
      }
    }
    assertTrue(stayed >= 0.97 * others, stayed + " of " + others);
  }

  @Test
  void refusedConnectionIsOfferedToEachBackendOnce() {
    for (Choice choice : Choice.values()) {
      ServiceTable service = service(new Balancing(choice, false, 0, true), one(1), one(2), one(3));
      long tried = 0;
      for (int i = 0; i < 3; i++) {
        Candidate next = requireNonNull(service.choose(9, PORT, tried, 0, millis, random));
        assertEquals(0, tried & next.triedBit());
        tried |= next.triedBit();
      }
      assertNull(service.choose(9, PORT, tried, 0, millis, random));
    }
  }

  /**
   * Backends of all networks share one sequence of numbers, so those of one service may be 64
   * apart.
   */
  @Test
  void refusedConnectionIsOfferedToBackendsWithDistantNumbers() {
    VipBackend[] many = new VipBackend[63];
    Arrays.setAll(many, i -> one(1000 + i));
    ServiceTable first = service(Balancing.DEFAULT, one(1));
    ServiceTable between = service(Balancing.DEFAULT, many);
    ServiceTable both = service(Balancing.DEFAULT, one(1), one(2));
    assertEquals(
        first.candidates()[0].load().slot() + between.candidates().length + 1,
        both.candidates()[1].load().slot());
    BalancedFlow flow = new BalancedFlow();
    flow.begin(1, TCP, 50, 100, 1, FlowState.SYN_SENT);
    int refusing = opened(flow, both).backend();
    balancer.failed(flow, both);
    assertTrue(balancer.reassign(flow, both, random));
    assertEquals(3 - refusing, flow.backend());
    assertFalse(balancer.reassign(flow, both, random));
  }

  @Test
  void connectionThatWasJustAcceptedKeepsItsBackend() {
    ServiceTable service = service(Balancing.DEFAULT, one(1), one(2));
    BalancedFlow repeatedSyn = new BalancedFlow();
    repeatedSyn.begin(1, TCP, 50, 100, 1, FlowState.SYN_SENT);
    int backend = opened(repeatedSyn, service).backend();
    BalancedFlow reply = new BalancedFlow();
    assertTrue(balancer.flows().findReply(reply, 1, TCP, backend, 50, 1));
    balancer.flows().track(reply, false, TcpHeader.SYN | TcpHeader.ACK, 0);

    assertFalse(balancer.reassign(repeatedSyn, service, random));
    assertTrue(balancer.flows().isCurrent(reply));
  }

  @Test
  void refusingPortEjectsNoOtherPort() {
    ServiceTable service = service(Balancing.DEFAULT, one(1), one(2), one(3));
    BalancedFlow flow = new BalancedFlow();
    for (int closed = 1000; closed < 1100; closed++) {
      flow.begin(1, TCP, 50, 100, 40_000 << 16 | closed, FlowState.SYN_SENT);
      opened(flow, service);
      do {
        balancer.failed(flow, service);
      } while (balancer.reassign(flow, service, random));
      balancer.remove(flow);
    }
    assertEquals(3, open(service, 300, 80).size());
    long now = millis;
    Candidate one = service.candidates()[0];
    assertTrue(one.load().ejections().isEjected(Ejections.port(TCP, 1099), now));
    assertFalse(one.load().ejections().isEjected(Ejections.port(TCP, 80), now));
    assertFalse(
        one.load().ejections().isEjected(Ejections.port(TCP | 0x80, 1099), now), "over IPv6");
    assertTrue(one.load().flows(now).ejected());
  }

  /** A backend's number is reused only when no table has the backend any more. */
  @Test
  void keptBackendKeepsItsNumber() {
    ServiceTable kept = service(Balancing.DEFAULT, one(1));
    int number = kept.candidates()[0].load().slot();
    for (int other = 2; other < 10; other++) {
      balancer.beginSpec();
      balancer.keep(kept);
      assertNotEquals(number, service(Balancing.DEFAULT, one(other)).candidates()[0].load().slot());
    }
    balancer.beginSpec();
    balancer.beginSpec();
    Candidate[] next = service(Balancing.DEFAULT, one(20), one(21)).candidates();
    assertTrue(Arrays.stream(next).anyMatch(one -> one.load().slot() == number));
  }

  @Test
  void eachOfManyBackendsGetsItsShare() {
    VipBackend[] many = new VipBackend[20_000];
    for (int i = 0; i < many.length; i++) {
      many[i] = weighted(1000 + i, i < 1000 ? 1900 : 100);
    }
    ServiceTable service = service(Balancing.DEFAULT, many);
    int heavy = 0;
    Map<Integer, Integer> chosen = new TreeMap<>();
    for (int i = 0; i < 100_000; i++) {
      Candidate one = requireNonNull(service.choose(9, PORT, 0, 0, millis, random));
      heavy += one.weight() == 1900 ? 1 : 0;
      chosen.merge(one.ip(), 1, Integer::sum);
    }
    // With equally many flows, the heavier backend is chosen.
    assertEquals(0.75, heavy / 100_000.0, 0.02);
    assertTrue(chosen.size() > 14_000, "only " + chosen.size());
  }

  private void assertShares(
      Map<Integer, Double> expected, double tolerance, VipBackend... backends) {
    Map<Integer, Integer> shares = open(service(Balancing.DEFAULT, backends), FLOWS);
    expected.forEach((ip, share) -> assertEquals(share, share(shares, ip), tolerance));
  }

  private static double share(Map<Integer, Integer> flows, int ip) {
    return (double) flows.getOrDefault(ip, 0) / FLOWS;
  }

  private ServiceTable service(Balancing balancing, VipBackend... backends) {
    VirtualService spec = new VirtualService("s", "s", VIP, balancing, List.of(backends), false);
    return balancer.service(1, spec, ip -> true, ip -> ip == 1);
  }

  /** Opens flows that stay open. */
  private Map<Integer, Integer> open(ServiceTable service, int count) {
    return open(service, count, 1);
  }

  private Map<Integer, Integer> open(ServiceTable service, int count, int port) {
    Map<Integer, Integer> byBackend = new TreeMap<>();
    BalancedFlow[] flows = new BalancedFlow[count];
    for (int i = 0; i < count; i++) {
      flows[i] = new BalancedFlow();
      flows[i].begin(1, TCP, 50, 100, i << 16 | port, FlowState.SYN_SENT);
      assertEquals(LoadBalancer.Opening.OPENED, balancer.open(flows[i], service, random));
      byBackend.merge(flows[i].backend(), 1, Integer::sum);
    }
    for (BalancedFlow flow : flows) {
      balancer.remove(flow);
    }
    return byBackend;
  }

  private int choose(ServiceTable service, int client) {
    Candidate chosen = service.choose(client, PORT, 0, 0, millis, random);
    return chosen == null ? 0 : chosen.ip();
  }

  private void fail(ServiceTable service, int backend) {
    BalancedFlow flow = new BalancedFlow();
    flow.begin(1, TCP, 50, 100, 1, FlowState.SYN_SENT);
    for (int i = 0; i < 1000 && flow.backend() != backend; i++) {
      balancer.remove(flow.index() < 0 ? opened(flow, service) : flow);
      flow.begin(1, TCP, 50, 100, 1, FlowState.SYN_SENT);
      opened(flow, service);
    }
    balancer.failed(flow, service);
    balancer.remove(flow);
  }

  private BalancedFlow opened(BalancedFlow flow, ServiceTable service) {
    assertEquals(LoadBalancer.Opening.OPENED, balancer.open(flow, service, random));
    return flow;
  }

  private static VipBackend one(int ip) {
    return weighted(ip, 100);
  }

  private static VipBackend weighted(int ip, int weight) {
    return new VipBackend("t" + ip, new Ipv4Address(ip), weight, false, 0);
  }
}
