package io.meshd.daemon.network.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.TaskState;
import io.meshd.daemon.network.peers.PeerFacts.Announcer;
import io.meshd.daemon.network.peers.PeerFacts.Life;
import io.meshd.daemon.network.peers.Presence.Answers;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RandomCommands;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.machine.StateMachine;
import io.meshd.daemon.state.view.NodePart;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.pcollections.PMap;

class LocalStateViewTest {
  private static final int STEPS = Boolean.getBoolean("meshd.long") ? 1500 : 750;
  private static final String SELF = "n1";

  private PMap<String, Life> lives = RecordMap.empty();
  private PMap<String, Map<String, Presence>> announced = RecordMap.empty();
  private Set<String> unattended = Set.of();
  private Set<String> recentlyDead = Set.of();
  private Set<String> overdue = Set.of();
  private Set<String> unreachable = Set.of();

  @ParameterizedTest
  @ValueSource(longs = {21, 22, 23})
  void correctsChangesAsIfItCorrectedEverything(long seed) {
    RandomCommands commands = new RandomCommands(seed);
    Random random = new Random(seed);
    StateMachine machine = new StateMachine();
    LocalStateView own = new LocalStateView(SELF);
    WholeLiveState whole = new WholeLiveState(SELF);
    int corrected = 0;
    for (int i = 0; i < STEPS; i++) {
      var _ = machine.apply(commands.next(machine.state()));
      ClusterState part = new NodePart(SELF).of(machine.state());
      hearSomething(part, random);
      if (random.nextInt(4) == 0) {
        continue; // the next update has several changes
      }
      PeerFacts facts =
          new PeerFacts(lives, announced, unattended, recentlyDead, overdue, unreachable);

      ClusterState live = own.view(machine.state(), null, facts).live();

      assertEquals(whole.next(part, facts), live, "step " + i);
      assertTrue(
          live.hasSameRecords(own.view(machine.state(), null, facts).live()),
          "nothing has changed");
      corrected += live.tasks().equals(part.tasks()) ? 0 : 1;
    }
    assertTrue(corrected > STEPS / 20, "states with corrected tasks: " + corrected);
  }

  @Test
  void restartedDaemonHasCaughtUpOnceItsReadyTasksAreAnnounced() {
    TestCluster cluster = TestCluster.of(2);
    cluster.done(TestCluster.createNetwork("net", "net"));
    cluster.done(TestCluster.createService("s", TestCluster.spec("web", 2, "net")));
    cluster.tasks("s", SELF, "own");
    cluster.tasks("s", "n2", "other");
    cluster.report(TaskState.RUNNING, "own", "other");
    Attachment at = cluster.task("other").attachments().getFirst();
    SimulatedPeers peers = new SimulatedPeers(SELF);
    assertFalse(peers.view(cluster.state()).caughtUp());
    peers.hearAll("n2", "net", Map.of());
    assertFalse(peers.view(cluster.state()).caughtUp(), "it may have been replaced");
    peers.hear("n2", "net", "other", new Presence(at.address(), at.mac(), Answers.NEW_FLOWS, 1));
    assertTrue(peers.view(cluster.state()).caughtUp());
  }

  private static <T> T any(List<T> all, Random random) {
    return all.get(random.nextInt(all.size()));
  }

  private void hearSomething(ClusterState state, Random random) {
    List<TaskRecord> tasks =
        state.tasks().values().stream().filter(task -> !task.attachments().isEmpty()).toList();
    if (tasks.isEmpty()) {
      return;
    }
    TaskRecord task = any(tasks, random);
    Attachment at = any(task.attachments(), random);
    String announcer = new Announcer(task.nodeId(), at.networkId()).key();
    Answers answers = any(List.of(Answers.values()), random);
    switch (random.nextInt(12)) {
      case 0 -> lives = lives.plus(task.nodeId(), any(List.of(Life.values()), random));
      case 1 -> unattended = random.nextBoolean() ? Set.of(task.nodeId()) : Set.of();
      case 2 -> overdue = Set.of(task.nodeId());
      case 3 -> unreachable = random.nextBoolean() ? Set.of(task.nodeId()) : Set.of();
      case 4 -> announced = announced.minus(announcer);
      case 5 -> recentlyDead = random.nextBoolean() ? Set.of(task.nodeId()) : Set.of();
      default ->
          announced =
              announced.plus(
                  announcer, Map.of(task.id(), new Presence(at.address(), at.mac(), answers, 1)));
    }
  }
}
