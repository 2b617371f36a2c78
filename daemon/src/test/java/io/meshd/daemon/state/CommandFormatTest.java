package io.meshd.daemon.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.machine.StateMachine;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Log formats with managers of two versions. */
class CommandFormatTest {
  private static final String AT = "2026-01-01T00:00:00Z";

  /** A command that only the next version knows. */
  private static final byte[] LATER =
      ("{\"type\":\"later\",\"at\":\"2026-01-01T00:00:00Z\",\"format\":"
              + (CommandFormat.CURRENT + 1)
              + "}")
          .getBytes(UTF_8);

  private static final Set<String> FIRST =
      Set.of(
          "AdvanceKeyRotation",
          "AssignTasks",
          "AttachEndpoint",
          "DescribeNode",
          "DetachEndpoint",
          "FinishAuthority",
          "InitCluster",
          "RemoveNetwork",
          "RemoveNode",
          "RemoveService",
          "RemoveTasks",
          "RequestKeyRotation",
          "RotateAuthority",
          "RotateToken",
          "SetDesiredState",
          "SetNodeStatus",
          "SetUnlockKey",
          "SetUpdateStatus",
          "TakeOver",
          "UpdateNodeSpec",
          "UpsertNode");

  private final StateMachine machine = new StateMachine();

  @BeforeEach
  void begin() {
    var _ =
        machine.apply(
            new Command.InitCluster(
                AT, "c", "ingress", List.of(), 0, 0, "WT", "MT", null, null, null));
  }

  @Test
  void commandAboveAgreedFormatIsRefused() {
    manager("m1", 1);
    manager("m2", 1);
    manager("m1", 2);
    long version = machine.state().version();
    assertInstanceOf(Outcome.Refused.class, StateCodec.decodeOutcome(machine.apply(LATER)));
    assertEquals(version, machine.state().version());
  }

  @Test
  void unknownAgreedFormatHaltsMachine() {
    manager("m1", CommandFormat.CURRENT + 1);
    manager("m2", CommandFormat.CURRENT + 1);
    long version = machine.state().version();
    assertThrows(ReplicatedLog.LaterFormatException.class, () -> machine.apply(LATER));
    assertEquals(version, machine.state().version());
  }

  @Test
  void managerWithOlderFormatIsRefused() {
    manager("m1", 2);
    assertEquals(
        "the managers of this swarm use Raft log format 2, but meshd on m2 supports only formats"
            + " up to 1: upgrade it first",
        assertInstanceOf(Outcome.Refused.class, upsert("m2", "manager", 1)).message());
    assertInstanceOf(Outcome.Done.class, upsert("w1", "worker", 1));
    assertInstanceOf(Outcome.Done.class, upsert("m2", "manager", 2));
    // A manager cannot be downgraded below the agreed format either.
    assertInstanceOf(Outcome.Refused.class, upsert("m2", "manager", 1));
    assertInstanceOf(Outcome.Done.class, upsert("m2", "manager", 3));
    assertEquals(2, CommandFormat.agreed(machine.state()));
  }

  @Test
  void agreedFormatRisesWithLastUpgradedManager() {
    manager("m1", 1);
    manager("m2", 1);
    assertInstanceOf(Outcome.Done.class, upsert("m1", "manager", 2));
    assertEquals(1, CommandFormat.agreed(machine.state()));
    assertInstanceOf(Outcome.Done.class, upsert("m2", "manager", 2));
    assertEquals(2, CommandFormat.agreed(machine.state()));
  }

  @Test
  void workerWithOlderFormatIsNotPromoted() {
    manager("m1", 1);
    assertInstanceOf(Outcome.Done.class, upsert("w1", "worker", 1));
    assertInstanceOf(Outcome.Done.class, upsert("m1", "manager", 2));
    assertInstanceOf(Outcome.Refused.class, promote("w1"));
    assertInstanceOf(
        Outcome.Done.class, machine.apply(new Command.DescribeNode(AT, "w1", described("w1", 2))));
    assertInstanceOf(Outcome.Done.class, promote("w1"));
    assertInstanceOf(
        Outcome.Refused.class,
        machine.apply(new Command.DescribeNode(AT, "w1", described("w1", 1))));
    assertEquals(2, CommandFormat.agreed(machine.state()));
  }

  private Outcome promote(String id) {
    NodeRecord node = machine.state().nodes().get(id);
    return machine.apply(
        new Command.UpdateNodeSpec(
            AT,
            id,
            node == null ? 0 : node.version(),
            new Nodes.NodeSpec(null, Map.of(), "manager", "active")));
  }

  @Test
  void containerServicesNeedLaterFormat() {
    assertEquals(1, new Command.CreateService(AT, "s", TestCluster.spec("web", 1)).format());
    Services.ServiceSpec container =
        TestCluster.spec("web", 1)
            .withTaskTemplate(
                TestCluster.spec("web", 1)
                    .taskTemplate()
                    .with(TestCluster.spec("web", 1).taskTemplate().containerSpec(), null));
    assertEquals(2, new Command.UpdateService(AT, "s", 1, container, null).format());
  }

  @Test
  void openPortsNeedTheirFormat() {
    TaskRecord.Status opening =
        new TaskRecord.Status(
            TaskState.STARTING, AT, null, null, 7, null, null, null, null, List.of("80/tcp"));
    Command.Report report = new Command.Report("t", opening);
    assertEquals(6, new Command.ReportTasks(AT, List.of(report)).format());
  }

  /** An earlier manager would reach another state. */
  @Test
  void changedMeaningNeedsManagersThatAllKnowIt() {
    Command first = new Command.CreateService(AT, "s", TestCluster.spec("web", 1));
    assertInstanceOf(Outcome.Done.class, machine.apply(first));
    for (int agreed : List.of(7, 8)) {
      manager("m1", agreed);
      long version = Objects.requireNonNull(machine.state().services().get("s")).version();
      Command update =
          new Command.UpdateService(AT, "s", version, TestCluster.spec("web", 2), null);
      byte[] entry = StateCodec.encode(update, CommandFormat.agreed(machine.state()));
      assertEquals(agreed, StateCodec.formatOf(entry));
      assertInstanceOf(Outcome.Done.class, StateCodec.decodeOutcome(machine.apply(entry)));
      ServiceRecord updated = Objects.requireNonNull(machine.state().services().get("s"));
      assertEquals(agreed < 8 ? null : Map.of(), updated.earlierPorts());
    }
  }

  /** An earlier manager would run a job's tasks for ever. */
  @Test
  void jobsAreRefusedWhileAManagerDoesNotKnowThem() {
    manager("m1", 5);
    manager("m2", 6);
    byte[] job =
        StateCodec.encode(
            TestCluster.createService(
                "s",
                TestCluster.with(
                    TestCluster.spec("job", 1),
                    new Services.ServiceMode(new Services.ReplicatedJob(1L, 1L), null))),
            5);
    assertEquals(
        "this change requires Raft log format 6, but some managers support only formats up to 5:"
            + " upgrade all managers first",
        assertInstanceOf(Outcome.Refused.class, StateCodec.decodeOutcome(machine.apply(job)))
            .message());
    manager("m1", 6);
    assertInstanceOf(Outcome.Done.class, StateCodec.decodeOutcome(machine.apply(job)));
  }

  @Test
  void swapImageOptionsAndNodeLocalNetworksNeedFormat10() throws IOException {
    for (String task :
        List.of(
            "{\"ContainerSpec\":{},\"Resources\":{\"SwapBytes\":0}}",
            "{\"ContainerSpec\":{},\"Resources\":{\"MemorySwappiness\":0}}",
            "{\"ContainerSpec\":{\"Mounts\":[{\"ImageOptions\":{}}]}}")) {
      Services.ServiceSpec spec =
          TestCluster.spec("web", 1)
              .withTaskTemplate(Json.MAPPER.readValue(task, Services.TaskSpec.class));
      assertEquals(10, TestCluster.createService("s", spec).format(), task);
    }
    assertEquals(10, Filled.of(Command.CreateNodeLocalNetwork.class).format());
  }

  /** All commands of the first release. Every other command must return a later format. */
  @Test
  void onlyListedCommandsHaveFirstFormat() {
    Set<String> first = new TreeSet<>();
    for (Class<?> command : Command.class.getPermittedSubclasses()) {
      try {
        if (command.getMethod("format").getDeclaringClass() == Command.class) {
          first.add(command.getSimpleName());
        }
      } catch (NoSuchMethodException e) {
        throw new AssertionError(e);
      }
    }
    assertEquals(FIRST, first);
  }

  @Test
  void nodeAnnouncesItsFormat() {
    assertEquals(
        CommandFormat.CURRENT,
        CommandFormat.of(
            new Nodes.NodeDescription(
                "n",
                new Nodes.Platform("x86_64", "linux"),
                new Nodes.Resources(0, 0),
                new Nodes.Engine("1", CommandFormat.labels()))));
  }

  private void manager(String id, int format) {
    assertInstanceOf(Outcome.Done.class, upsert(id, "manager", format));
  }

  private Outcome upsert(String id, String role, int format) {
    return machine.apply(
        new Command.UpsertNode(
            AT,
            id,
            new Nodes.NodeSpec(null, Map.of(), role, "active"),
            described(id, format),
            "10.99.0.1",
            "10.99.0.1:2377"));
  }

  private static Nodes.NodeDescription described(String id, int format) {
    return new Nodes.NodeDescription(
        id,
        new Nodes.Platform("x86_64", "linux"),
        new Nodes.Resources(0, 0),
        new Nodes.Engine("1", format == 1 ? null : Map.of("meshd.log-format", "" + format)));
  }
}
