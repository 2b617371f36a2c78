package io.meshd.daemon.state;

import static io.meshd.daemon.state.TestCluster.AT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.meshd.api.Networks;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.machine.StateMachine;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AuxiliaryAddressesTest {
  private final TestCluster cluster = TestCluster.of(2);

  private static Command.CreateNetwork network(
      @Nullable String subnet, Map<String, String> auxiliary) {
    return network(new Networks.IpamConfig(subnet, null, null, auxiliary));
  }

  private static Command.CreateNetwork network(Networks.IpamConfig... subnets) {
    return new Command.CreateNetwork(
        AT,
        "net",
        new Networks.CreateRequest(
            "net",
            "overlay",
            null,
            null,
            null,
            null,
            new Networks.Ipam("default", null, List.of(subnets)),
            null,
            true,
            null,
            null,
            null,
            null,
            null));
  }

  private String attach(String id, @Nullable String address) {
    cluster.done(new Command.AttachContainer(AT, id, "n1", "net", address));
    return Objects.requireNonNull(cluster.state().endpoints().get(id)).attachment().address();
  }

  @Test
  void auxiliaryAddressesStayFree() {
    Map<String, String> auxiliary = Map.of("router", "10.9.0.3", "printer", "10.9.0.4");
    cluster.done(network("10.9.0.0/24", auxiliary));
    assertEquals(auxiliary, cluster.network("net").auxiliaryAddresses());
    assertEquals("10.9.0.2", attach("a", null));
    assertEquals("10.9.0.5", attach("b", null));
    assertEquals(
        "Address already in use: 10.9.0.3",
        cluster.refusal(new Command.AttachContainer(AT, "c", "n1", "net", "10.9.0.3")));
    StateMachine other = new StateMachine();
    other.restore(cluster.machine().snapshot());
    assertEquals(cluster.state(), other.state());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "10.9.0.0/24|10.8.0.3|subnet 10.9.0.0/24 does not contain auxiliary address a=10.8.0.3",
        "10.9.0.0/24|10.9.0.1|auxiliary address a=10.9.0.1 is the gateway",
        "10.9.0.0/24|fd00::1|auxiliary address a=fd00::1 is not an IPv4 address",
        "|10.9.0.1|auxiliary address a=10.9.0.1 needs a subnet that contains it",
      })
  void refusesAddressesThatDoNotFit(@Nullable String subnet, String address, String reason) {
    assertEquals(
        "ipam configuration: " + reason, cluster.refusal(network(subnet, Map.of("a", address))));
  }

  @Test
  void refusesOneNameForTwoAddresses() {
    Networks.IpamConfig first =
        new Networks.IpamConfig("10.8.0.0/24", null, null, Map.of("router", "10.8.0.3"));
    Networks.IpamConfig second =
        new Networks.IpamConfig("10.9.0.0/24", null, null, Map.of("router", "10.9.0.3"));
    assertEquals(
        "ipam configuration: auxiliary addresses 10.8.0.3 and 10.9.0.3 have the same name router",
        cluster.refusal(network(first, second)));
  }

  /** Replays an entry of a manager that refused auxiliary addresses. */
  @Test
  void entryRefusedByOlderManagerStaysRefused() {
    Command.CreateNetwork command = network("10.9.0.0/24", Map.of("a", "10.9.0.3"));
    assertEquals(CommandFormat.AUXILIARY_ADDRESSES, command.format());
    assertEquals(CommandFormat.FIRST, network("10.9.0.0/24", Map.of()).format());
    String entry =
        new String(StateCodec.encode(command, CommandFormat.FIRST), StandardCharsets.UTF_8)
            .replace(",\"format\":6", "");
    ClusterState before = cluster.state();
    assertInstanceOf(
        Outcome.Refused.class,
        StateCodec.decodeOutcome(cluster.machine().apply(entry.getBytes(StandardCharsets.UTF_8))));
    assertEquals(before, cluster.state());
  }
}
