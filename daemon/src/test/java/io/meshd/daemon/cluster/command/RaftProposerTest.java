package io.meshd.daemon.cluster.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services;
import io.meshd.daemon.host.disk.DataKeys;
import io.meshd.daemon.raft.AtomixLog;
import io.meshd.daemon.raft.InProcessTransport;
import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class RaftProposerTest {
  private static final Command COMMAND =
      new Command.RemoveTasks("2026-01-01T00:00:00Z", List.of("task1"));

  @TempDir Path directory;

  /** Answers each command with an outcome that contains its text. */
  private static final class EchoMachine implements ReplicatedLog.Machine {
    @Override
    public byte[] apply(byte[] entry) {
      Command command = StateCodec.decodeCommand(entry);
      return StateCodec.encode((Outcome) new Outcome.Done(7, command.toString()));
    }

    @Override
    public ReplicatedLog.Image image() {
      return _ -> {};
    }

    @Override
    public void restore(InputStream snapshot) {}
  }

  @Test
  void returnsOutcomeOfCommand() throws Exception {
    try (AtomixLog log =
        AtomixLog.open(
            AtomixLog.Settings.of(directory, DataKeys.drawn()),
            new InProcessTransport("n1"),
            new EchoMachine())) {
      Proposer proposer = new RaftProposer(log, ClusterState::empty);
      assertEquals(new Outcome.Done(7, COMMAND.toString()), proposer.propose(COMMAND));
    }
  }

  @Test
  void tooManyPublishedPortsAreRefusedWithNumberThatFits() throws Exception {
    try (AtomixLog log =
        AtomixLog.open(
            AtomixLog.Settings.of(directory, DataKeys.drawn()),
            new InProcessTransport("n1"),
            new EchoMachine())) {
      Proposer proposer = new RaftProposer(log, ClusterState::empty);
      String refusal =
          assertInstanceOf(Outcome.Refused.class, proposer.propose(publishing(5_000))).message();
      Matcher words =
          Pattern.compile(
                  "the spec of service web is too large \\([0-9,]+ bytes, limit 261,120\\): it"
                      + " publishes 5,000 ports, but only about ([0-9,]+) fit; split them across"
                      + " several services")
              .matcher(refusal);
      assertTrue(words.matches(), refusal);
      int fits = Integer.parseInt(words.group(1).replace(",", ""));
      assertTrue(fits > 2_000, refusal);
      assertInstanceOf(Outcome.Done.class, proposer.propose(publishing(fits)));
    }
  }

  private static Command publishing(int ports) {
    return new Command.CreateService(
        TestCluster.AT,
        "s",
        TestCluster.with(
            TestCluster.spec("web", 1),
            null,
            IntStream.range(0, ports)
                .mapToObj(
                    i -> new Services.PortConfig(null, "tcp", 10_000 + i, 10_000 + i, "ingress"))
                .toArray(Services.PortConfig[]::new)));
  }

  @Test
  void reportsUnknownOutcomeWhenLeaderIsSilent() throws Exception {
    AtomixLog.Settings shortTimeout =
        new AtomixLog.Settings(
            directory,
            DataKeys.drawn(),
            1 << 20,
            1 << 18,
            Duration.ofSeconds(1),
            Duration.ofMillis(250),
            Duration.ofSeconds(5)); // the start needs answers too
    InProcessTransport transport = new InProcessTransport("n1");
    try (AtomixLog log = AtomixLog.open(shortTimeout, transport, new EchoMachine())) {
      transport.serve(log.member() + "/command", _ -> new CompletableFuture<>()); // nobody answers
      Proposer proposer = new RaftProposer(log, ClusterState::empty);
      assertEquals(
          new Outcome.Refused(
              Outcome.Reason.UNKNOWN,
              "The swarm does not have a leader. It's possible that too few managers are online."
                  + " Make sure more than half of the managers are online. The change may or may"
                  + " not have been applied: check before you retry."),
          proposer.propose(COMMAND));
    }
  }
}
