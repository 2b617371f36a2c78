package io.meshd.daemon;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.cluster.command.RaftProposer;
import io.meshd.daemon.cluster.control.TestManager;
import io.meshd.daemon.cluster.watch.StateFiles;
import io.meshd.daemon.raft.AtomixLog;
import io.meshd.daemon.raft.InProcessTransport;
import io.meshd.daemon.security.IdentityStore;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.machine.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Opens the data directories that released daemons left as the only manager of a throwaway swarm.
 * The service {@code early} is in the Raft snapshot, and {@code late} in the log after it. {@code
 * test-cluster/lib/record-data} made the files, which never change.
 */
class ReleasedDataTest {
  @TempDir Path dataDir;
  @TempDir Path runDir;

  static List<String> releases() throws IOException {
    return Files.readAllLines(Path.of("../test-cluster/releases")).stream()
        .filter(line -> line.matches("\\d.*"))
        .map(line -> line.replaceFirst(" .*", ""))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void opensIdentityRaftLogAndCachedState(String release) throws Exception {
    unzip(Path.of("src/test/resources/released/data-" + release + ".zip"));
    assertOpens();
    assertOpens(); // the first start may have converted files
  }

  /** The node has skipped all versions in between. */
  @ParameterizedTest
  @MethodSource("releases")
  void continuesTheLogInTheCurrentFormat(String release) throws Exception {
    unzip(Path.of("src/test/resources/released/data-" + release + ".zip"));
    StateMachine machine = new StateMachine();
    try (AtomixLog log = openLog(machine)) {
      RaftProposer proposer = new RaftProposer(log, machine::state);
      await().until(proposer::confirm);
      String nodeId = machine.state().nodes().keySet().iterator().next();
      proposer.commit(
          new Command.DescribeNode(TestCluster.AT, nodeId, TestManager.description("n")));
      proposer.commit(TestCluster.createService("s", TestCluster.spec("new", 0)));
    }

    StateMachine again = new StateMachine();
    openLog(again).close();

    assertEquals(3, again.state().services().size());
    assertEquals(StateCodec.digest(machine.state()), StateCodec.digest(again.state()));
    assertEquals(CommandFormat.CURRENT, requireNonNull(again.state().cluster()).logFormat());
  }

  private AtomixLog openLog(StateMachine machine) throws IOException {
    IdentityStore identities = new IdentityStore(dataDir);
    String nodeId = requireNonNull(identities.load()).nodeId();
    AtomixLog.Settings settings =
        AtomixLog.Settings.of(dataDir.resolve("raft"), identities.dataKeys());
    return AtomixLog.open(
        settings, new InProcessTransport(nodeId), machine, new AtomixLog.Start.Again());
  }

  private void assertOpens() throws IOException {
    IdentityStore identities = new IdentityStore(dataDir);
    String nodeId = requireNonNull(identities.load()).nodeId();
    StateMachine machine = new StateMachine();
    openLog(machine).close();
    ClusterState cached = new StateFiles(dataDir, runDir).load(identities.dataKeys(), nodeId);

    for (ClusterState state : List.of(machine.state(), cached)) {
      assertEquals(Set.of(nodeId), state.nodes().keySet());
      assertEquals(
          List.of("early", "late"),
          state.services().values().stream().map(ServiceRecord::name).sorted().toList());
      assertEquals(2, state.tasks().size());
    }
    assertEquals(
        requireNonNull(machine.state().cluster()).gossipKeys(),
        requireNonNull(cached.cluster()).gossipKeys());
  }

  private void unzip(Path archive) throws IOException {
    Files.createDirectory(dataDir.resolve("raft"));
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(archive))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Files.copy(zip, dataDir.resolve(entry.getName()));
      }
    }
  }
}
