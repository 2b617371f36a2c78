package io.meshd.daemon.state.machine;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.view.NodeSecrets;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Secrets and configs, from the log to the nodes that need them. */
class PayloadTransitionsTest {
  private static final String VALUE = "d29yZA==";

  private final TestCluster cluster = TestCluster.of(2);

  private static Command.CreatePayload secret(
      String id, String name, PayloadPart first, int parts) {
    return new Command.CreatePayload(
        TestCluster.AT, id, PayloadKind.SECRET, name, Map.of(), null, parts, first);
  }

  private static Command.CreatePayload secret(String id, String name) {
    return secret(id, name, new PayloadPart(VALUE), 1);
  }

  private static Services.ServiceSpec with(Services.SecretReference... secrets) {
    Services.ServiceSpec spec = TestCluster.spec("web", 1);
    return spec.withTaskTemplate(
        spec.taskTemplate()
            .with(
                spec.taskTemplate().containerSpec().with(List.of(secrets), List.of()),
                Services.TaskSpec.PROCESS));
  }

  private static Services.SecretReference reference(String id, String name, String target) {
    return new Services.SecretReference(
        new Services.ReferenceFile(target, "0", "0", 0444L), id, name);
  }

  private void createService(Services.ServiceSpec spec) {
    cluster.done(new Command.CreateService(TestCluster.AT, "s", spec));
  }

  @Test
  void payloadIsVisibleOnlyWhenAllPartsArrived() {
    byte[] content = new byte[300_000];
    new Random(1).nextBytes(content);
    List<PayloadPart> parts = PayloadPart.split(content);
    assertEquals(4, parts.size());
    cluster.done(secret("a", "cert", parts.getFirst(), 4));
    for (int i = 1; i < 4; i++) {
      assertTrue(cluster.state().payloads().of(PayloadKind.SECRET).isEmpty());
      cluster.done(new Command.AddPayloadPart(TestCluster.AT, "a", i, parts.get(i)));
    }
    PayloadStore store = cluster.state().payloads();
    assertArrayEquals(
        content, store.content(store.of(PayloadKind.SECRET).values().iterator().next()));

    StateMachine restored = new StateMachine();
    for (Command command : RestoredState.commands(cluster.state(), TestCluster.AT, 128 << 10)) {
      assertTrue(StateCodec.encode(command).length < 200 << 10);
      restored.apply(command);
    }
    assertEquals(store, restored.state().payloads());
  }

  @Test
  void incompletePayloadIsReplaced() {
    cluster.done(secret("a", "cert", new PayloadPart(VALUE), 2));
    cluster.done(secret("b", "cert"));
    assertEquals(
        "another secret or config with this name was created concurrently: try again",
        cluster.refusal(
            new Command.AddPayloadPart(TestCluster.AT, "a", 1, new PayloadPart(VALUE))));
    assertEquals(1, cluster.state().payloads().records().size());
    assertEquals(1, cluster.state().payloads().parts().size());
  }

  @Test
  void refusesWithSwarmsMessages() {
    cluster.done(secret("a", "cert"));
    assertEquals("secret CERT already exists", cluster.refusal(secret("b", "CERT")));
    assertEquals("name must be provided", cluster.refusal(secret("b", "")));
    for (String name : List.of("-a", "a b", "a".repeat(65), "a.")) {
      assertTrue(cluster.refusal(secret("b", name)).startsWith("invalid name, only 64 "), name);
    }
    assertEquals("secret not found: other", refusal(reference("a", "other", "x")));
    assertEquals(
        "secrets not found: p, q", refusal(reference("x", "p", "x"), reference("y", "q", "y")));
    assertEquals("malformed secret reference", refusal(reference("", "p", "x")));
    assertEquals(
        "secret references 'cert' and 'cert' have a conflicting target: 'x'",
        refusal(reference("a", "cert", "x"), reference("a", "cert", "x")));
    createService(with(reference("a", "cert", "x")));
    assertEquals(
        "secret 'cert' is in use by the following service: web",
        cluster.refusal(new Command.RemovePayload(TestCluster.AT, PayloadKind.SECRET, "a")));
    cluster.done(new Command.RemoveService(TestCluster.AT, "s"));
    cluster.done(new Command.RemovePayload(TestCluster.AT, PayloadKind.SECRET, "a"));
    assertEquals(PayloadStore.EMPTY, cluster.state().payloads());
  }

  private String refusal(Services.SecretReference... secrets) {
    return cluster.refusal(new Command.CreateService(TestCluster.AT, "s", with(secrets)));
  }

  @Test
  void nodeReceivesPayloadsOfItsRunningTasksOnly() {
    cluster.done(secret("a", "cert"));
    cluster.done(secret("b", "other"));
    createService(with(reference("a", "cert", "x")));
    ClusterState before = cluster.state().redacted();
    cluster.tasks("s", "n1", "t1");
    ClusterState runs = cluster.state().redacted();
    cluster.report(TaskState.FAILED, "t1");
    ClusterState ended = cluster.state().redacted();

    assertEquals(PayloadStore.EMPTY, NodeSecrets.of(before, "n1").payloads());
    assertEquals(1, NodeSecrets.of(runs, "n1").payloads().records().size());
    assertEquals(PayloadStore.EMPTY, NodeSecrets.of(runs, "n2").payloads());
    for (String node : List.of("n1", "n2")) {
      ClusterState told = NodeSecrets.of(before, node);
      for (List<ClusterState> step : List.of(List.of(before, runs), List.of(runs, ended))) {
        byte[] delta =
            StateCodec.encode(NodeSecrets.between(step.getFirst(), step.getLast(), node));
        boolean needs = node.equals("n1") && step.getFirst().equals(before);
        assertEquals(needs, new String(delta, StandardCharsets.UTF_8).contains(VALUE));
        told = StateCodec.decodeDelta(delta).applyTo(told);
        assertEquals(NodeSecrets.of(step.getLast(), node), told);
      }
    }
    assertFalse(
        new String(StateCodec.encode(NodeSecrets.without(runs)), StandardCharsets.UTF_8)
            .contains(VALUE));
  }

  @Test
  void payloadIsInSnapshotButNeverPrinted() {
    cluster.done(secret("a", "cert"));
    assertEquals(cluster.state(), StateCodec.decode(StateCodec.encode(cluster.state())));
    assertFalse(cluster.state().toString().contains(VALUE));
    assertFalse(secret("a", "cert").toString().contains(VALUE));
  }

  private Command replacement(String id, String of, int parts) {
    long version = Objects.requireNonNull(cluster.state().payloads().records().get(of)).version();
    return new Command.CreatePayload(
        TestCluster.AT,
        id,
        PayloadKind.SECRET,
        "cert",
        Map.of(),
        null,
        parts,
        new PayloadPart(VALUE),
        version);
  }

  private void assertPayloads(Set<String> listed, String... stored) {
    assertEquals(listed, cluster.state().payloads().of(PayloadKind.SECRET).keySet());
    assertEquals(Set.of(stored), cluster.state().payloads().records().keySet());
  }

  @Test
  void supersededPayloadStaysWhileASpecOrTaskUsesIt() {
    cluster.done(secret("a", "cert"));
    createService(with(reference("a", "cert", "x")));
    cluster.tasks("s", "n1", "t");

    cluster.done(replacement("b", "a", 2));
    assertPayloads(Set.of("a"), "a", "b");
    cluster.done(new Command.AddPayloadPart(TestCluster.AT, "b", 1, new PayloadPart(VALUE)));
    assertPayloads(Set.of("b"), "a", "b");
    assertEquals("update out of sequence", cluster.refusal(replacement("c", "a", 1)));

    cluster.done(cluster.update("web", with(reference("b", "cert", "x"))));
    cluster.done(replacement("c", "b", 1));
    cluster.done(cluster.update("web", with(reference("c", "cert", "x"))));
    assertPayloads(Set.of("c"), "a", "b", "c");
    cluster.machine().restore(cluster.machine().snapshot());
    cluster.report(TaskState.SHUTDOWN, "t");
    assertPayloads(Set.of("c"), "b", "c");
    cluster.done(new Command.RemoveService(TestCluster.AT, "s"));
    assertPayloads(Set.of("c"), "c");
    assertEquals(1, cluster.state().payloads().parts().size());
  }
}
