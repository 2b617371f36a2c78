package io.meshd.daemon.state.machine;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ChosenAddresses;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.RandomCommands;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.format.StateDelta;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Ipv4;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Applies long random sequences of commands and checks that the state stays consistent. */
@Tag("slow")
class RandomHistoryTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final int COMMANDS = LONG ? 10_000 : 1000;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, LONG ? 3 : 1);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void randomCommandsKeepStateConsistentOnAllManagers(long seed) {
    RandomCommands commands = new RandomCommands(seed);
    StateMachine leader = new StateMachine();
    StateMachine follower = new StateMachine();
    ClusterState watched = leader.state().redacted();
    int refused = 0;
    int attached = 0;
    for (int i = 0; i < COMMANDS; i++) {
      byte[] entry =
          StateCodec.encode(
              withAddresses(
                  known(commands.next(leader.state())), leader.state(), commands.random()));
      ClusterState before = leader.state();
      byte[] answer = leader.apply(entry);
      assertArrayEquals(answer, follower.apply(entry));
      ClusterState after = leader.state();
      if (StateCodec.decodeOutcome(answer) instanceof Outcome.Refused) {
        refused++;
        assertSame(before, after);
      }
      assertTrue(after.version() - before.version() <= 1);
      assertSound(after);
      boolean any = after.tasks().values().stream().anyMatch(t -> !t.attachments().isEmpty());
      attached += any ? 1 : 0;
      if (commands.random().nextInt(20) == 0) {
        // A follower that received a snapshot continues as if it had applied every entry.
        StateMachine restored = new StateMachine();
        restored.restore(follower.snapshot());
        follower = restored;
      }
      if (commands.random().nextInt(10) == 0) {
        ClusterState now = after.redacted();
        StateDelta delta =
            StateCodec.decodeDelta(StateCodec.encode(StateDelta.between(watched, now)));
        ClusterState applied = delta.applyTo(StateCodec.decode(StateCodec.encode(watched)));
        assertArrayEquals(StateCodec.encode(now), StateCodec.encode(applied));
        watched = now;
      }
    }
    assertArrayEquals(leader.snapshot(), follower.snapshot());
    assertEquals(leader.state(), follower.state());
    assertTrue(refused > COMMANDS / 50 && refused < COMMANDS * 3 / 4, "refused " + refused);
    assertTrue(attached > COMMANDS / 10, "states with attached tasks: " + attached);
  }

  /**
   * Lets each node announce this version's format, so that all commands have their last meaning.
   */
  private static Command known(Command command) {
    if (!(command instanceof Command.UpsertNode node)) {
      return command;
    }
    Nodes.NodeDescription told = node.description();
    return new Command.UpsertNode(
        node.at(),
        node.nodeId(),
        node.spec(),
        new Nodes.NodeDescription(
            told.hostname(),
            told.platform(),
            told.resources(),
            new Nodes.Engine("1", CommandFormat.labels())),
        node.vtep(),
        node.controlAddress());
  }

  /** Gives every other service a chosen virtual IP or slot addresses, which often conflict. */
  private static Command withAddresses(Command command, ClusterState state, Random random) {
    return switch (command) {
      case Command.CreateService c ->
          new Command.CreateService(c.at(), c.id(), withAddresses(c.spec(), state, random));
      case Command.UpdateService c ->
          new Command.UpdateService(
              c.at(), c.service(), c.version(), withAddresses(c.spec(), state, random), null);
      default -> command;
    };
  }

  private static Services.ServiceSpec withAddresses(
      Services.ServiceSpec spec, ClusterState state, Random random) {
    List<Services.NetworkAttachmentConfig> networks = ServiceSpecs.networks(spec);
    NetworkRecord network =
        networks.isEmpty() ? null : state.networks().get(networks.getLast().target());
    if (network == null || random.nextBoolean()) {
      return spec;
    }
    Cidr subnet = Cidr.parse(network.subnet());
    List<String> some =
        random.ints(2, 24).distinct().limit(4).mapToObj(i -> Ipv4.format(subnet.at(i))).toList();
    Services.FixedAddresses fixed =
        new Services.FixedAddresses(some.subList(0, random.nextInt(2)), some.subList(1, 4));
    String mode = ServiceSpecs.dnsrr(spec) ? "dnsrr" : null;
    return spec.withEndpointSpec(
        new Services.EndpointSpec(mode, ServiceSpecs.ports(spec), null, null, null, null, fixed));
  }

  /** Only a task can have a slot's address: the slot's own, or one that is to end. */
  private static void assertReserved(ClusterState state, Set<String> addresses) {
    Set<String> taken = new HashSet<>(addresses);
    state.tasks().values().stream()
        .flatMap(task -> task.attachments().stream())
        .forEach(at -> taken.remove(at.networkId() + " " + at.address()));
    for (ServiceRecord service : state.services().values()) {
      for (ChosenAddresses chosen : ChosenAddresses.of(service.spec(), state.networks())) {
        chosen
            .slots()
            .forEach(slot -> assertTrue(taken.add(chosen.network().id() + " " + slot), slot));
      }
    }
  }

  private static void assertSound(ClusterState state) {
    Set<String> addresses = new HashSet<>();
    List<String> twice = new ArrayList<>();
    for (NetworkRecord network : state.networks().values()) {
      addresses.add(network.id() + " " + network.gateway());
    }
    state.services().values().stream()
        .flatMap(service -> service.virtualIps().stream())
        .map(vip -> vip.networkId() + " " + vip.addr().replaceAll("/.*", ""))
        .filter(address -> !addresses.add(address))
        .forEach(twice::add);
    List<Attachment> attachments = new ArrayList<>();
    state.tasks().values().forEach(task -> attachments.addAll(task.attachments()));
    state.endpoints().values().forEach(endpoint -> attachments.add(endpoint.attachment()));
    state.nodeAddresses().values().forEach(node -> attachments.add(node.attachment()));
    attachments.stream()
        .map(a -> a.networkId() + " " + a.address())
        .filter(address -> !addresses.add(address))
        .forEach(twice::add);
    assertEquals(List.of(), twice, "addresses handed out twice");
    assertReserved(state, addresses);
    Set<String> networks = state.networks().keySet();
    attachments.forEach(a -> assertTrue(networks.contains(a.networkId())));
    state.services().values().stream()
        .flatMap(service -> service.virtualIps().stream())
        .forEach(vip -> assertTrue(networks.contains(vip.networkId())));
    assertDistinct(state.networks().values().stream().map(NetworkRecord::vni).toList());
    assertDistinct(state.networks().values().stream().map(NetworkRecord::name).toList());
    assertDistinct(state.services().values().stream().map(ServiceRecord::name).toList());
    assertDistinct(
        state.services().values().stream()
            .flatMap(service -> service.ports().stream())
            .filter(ServiceSpecs::ingress)
            .map(port -> ServiceSpecs.protocol(port) + ServiceSpecs.publishedPort(port))
            .toList());
    state
        .services()
        .values()
        .forEach(
            service ->
                ServiceSpecs.networks(service.spec())
                    .forEach(n -> assertTrue(networks.contains(n.target()))));
    state
        .tasks()
        .values()
        .forEach(
            task ->
                assertTrue(
                    !task.status().state().terminal() || task.attachments().isEmpty(), task.id()));
    state
        .nodeAddresses()
        .forEach(
            (key, address) -> {
              assertTrue(state.nodes().containsKey(address.nodeId()));
              assertEquals(
                  NodeAddress.key(address.attachment().networkId(), address.nodeId()), key);
            });
  }

  private static void assertDistinct(List<?> values) {
    assertEquals(values.size(), new HashSet<>(values).size(), values.toString());
  }
}
