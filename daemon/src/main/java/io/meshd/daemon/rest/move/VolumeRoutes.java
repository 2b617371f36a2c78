package io.meshd.daemon.rest.move;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Moves;
import io.meshd.api.NodeContainer;
import io.meshd.api.http.UnixHttp;
import io.meshd.daemon.cluster.command.AuditLog;
import io.meshd.daemon.cluster.command.Change;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.ErrorText;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.container.TaskRelay;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.TarContainer;
import io.meshd.daemon.tasks.engine.VolumeArchive;
import io.meshd.daemon.tasks.runtime.ImageStore;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/**
 * A node's part of a move: it serves the {@link VolumeCalls}. A node sends and receives volumes
 * only for an unfinished move in its own state, and only while it follows a leader.
 */
public final class VolumeRoutes {
  private static final String NO_LEADER = "the node follows no leader; try again later";
  private static final Duration STATE_WAIT = Duration.ofSeconds(5);
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);

  /** A source that is lost ends the copy earlier. */
  private static final Duration SILENCE = Duration.ofMinutes(5);

  private final ClusterAccess cluster;
  private final WhileActive<TaskRelay.Parts> parts;
  private final Engine engine;
  private final VolumeReceiver receiver;
  private final NodeReadiness readiness;
  private final Path runDir;

  public VolumeRoutes(
      ClusterAccess cluster,
      WhileActive<TaskRelay.Parts> parts,
      Engine engine,
      WhileActive<ImageStore> images,
      Path runDir) {
    this.cluster = cluster;
    this.parts = parts;
    this.engine = engine;
    this.runDir = runDir;
    receiver = new VolumeReceiver(engine, runDir);
    readiness = new NodeReadiness(engine, images);
  }

  public void addTo(Routes routes) {
    VolumeCalls.CHECK.serve(routes, (call, needs) -> call.respond(200, readiness.check(needs)));
    VolumeCalls.INSPECT.serve(routes, (call, asked) -> call.respond(200, inspect(asked)));
    VolumeCalls.SEND.serve(routes, this::send);
    VolumeCalls.RECEIVE.serve(routes, this::receive);
    VolumeCalls.DISCARD.serve(routes, this::discard);
  }

  private List<VolumeCalls.Found> inspect(VolumeCalls.Request asked) throws IOException {
    requireChunked(asked);
    List<VolumeCalls.Found> all = new ArrayList<>();
    for (String name : asked.volumes()) {
      VolumeDefinition volume = VolumeDefinition.find(engine, name);
      JsonNode users =
          engine.document(
              "/containers/json?filters=" + Engine.query(Map.of("volume", List.of(name))));
      all.add(
          new VolumeCalls.Found(
              name,
              volume != null,
              volume != null && volume.kind().isNamedVolume(),
              volume == null ? null : volume.moveId(),
              users
                  .valueStream()
                  .map(one -> NodeContainer.of(one, false).name())
                  .filter(user -> !TarContainer.isOne(user))
                  .toList()));
    }
    return all;
  }

  /** A leader of 0.9 thus refuses a move before it stops the task. */
  private static void requireChunked(VolumeCalls.Request asked) {
    if (!asked.chunked()) {
      throw new ApiException(409, "upgrade meshd on the managers and on both nodes of the move");
    }
  }

  private void send(Exchange exchange, VolumeCalls.Request asked)
      throws IOException, InterruptedException {
    String caller = cluster.requestingNode(exchange);
    admit(exchange, "send", asked, move -> move.from().equals(self()) && move.to().equals(caller));
    String name = asked.volumes().getFirst();
    VolumeDefinition volume = VolumeDefinition.find(engine, name);
    if (volume == null || !volume.kind().isNamedVolume()) {
      throw new ApiException(409, "volume " + name + " was removed or replaced");
    }
    try (VolumeArchive archive = new VolumeArchive(engine, "");
        OutputStream out = exchange.stream(200, "application/octet-stream")) {
      ReportLines.write(out, volume.json());
      ArchiveStream.send(archive, name, runDir, out);
    }
  }

  /** Copies on another thread, which is interrupted when the caller or the move is gone. */
  private void receive(Exchange exchange, VolumeCalls.Request asked)
      throws IOException, InterruptedException {
    SlotMove move = admit(exchange, "receive", asked, found -> found.to().equals(self()));
    receiver.forgetChecks(id -> unfinished(id).isEmpty());
    AtomicReference<Moves.Report> report =
        new AtomicReference<>(
            new Moves.Report(Moves.Step.WAITING, move.volumes().getFirst(), 0, ""));
    VolumeReceiver.Source source = volume -> fetch(move, volume, asked.version());
    Thread copy =
        Thread.ofVirtual()
            .name("volume-copy")
            .start(() -> receiver.copy(move, source, report::set));
    try (OutputStream out = exchange.stream(200, "application/x-ndjson")) {
      try {
        while (!copy.join(REPORT_INTERVAL)) {
          var _ = source(move);
          ReportLines.write(out, Objects.requireNonNull(report.get()));
        }
        ReportLines.write(out, Objects.requireNonNull(report.get()));
      } catch (ApiException e) {
        ReportLines.write(out, Moves.Report.failed(e.text()));
      }
    } finally {
      copy.interrupt();
    }
  }

  private UnixHttp.Answer fetch(SlotMove move, String volume, long version) throws IOException {
    NodeRecord source = source(move);
    VolumeCalls.Request request =
        new VolumeCalls.Request(move.id(), List.of(volume), version, true);
    UnixHttp.Answer answer =
        new UnixHttp(parts.require().nodes().dialer(source, SILENCE), "meshd")
            .send(
                "GET",
                VolumeCalls.SEND.target().apply(VolumeCalls.SEND.path(), request),
                null,
                false);
    if (answer.status() != 200) {
      try (answer) {
        throw new IOException(
            source.hostname() + ": " + ErrorText.of(answer.status(), answer.body()));
      }
    }
    return answer;
  }

  /** The source of a move that can still finish. */
  private NodeRecord source(SlotMove move) {
    NodeRecord source = cluster.control().state().nodes().get(move.from());
    if (unfinished(move.id()).isEmpty()) {
      throw new ApiException(409, "another command has ended the move");
    }
    if (source == null || source.lost()) {
      throw new ApiException(409, "the source is down");
    }
    return source;
  }

  private void discard(Exchange exchange, VolumeCalls.Request asked)
      throws IOException, InterruptedException {
    if (!awaitState(asked.version())) {
      throw new ApiException(409, NO_LEADER);
    }
    audit(exchange, "discard", asked);
    exchange.respond(200, receiver.discard(asked.moveId(), asked.volumes()));
  }

  /** Finds the move that permits the call, and writes an audit line. */
  private SlotMove admit(
      Exchange exchange, String verb, VolumeCalls.Request asked, Predicate<SlotMove> permits)
      throws InterruptedException {
    boolean current = awaitState(asked.version());
    SlotMove move =
        unfinished(asked.moveId())
            .filter(permits)
            .filter(
                found -> !asked.volumes().isEmpty() && found.volumes().containsAll(asked.volumes()))
            .orElse(null);
    if (move == null || !current) {
      String why = current ? "no unfinished move permits this" : NO_LEADER;
      AuditLog.refused(cluster.requester(exchange), change(verb, asked), version(), why);
      throw new ApiException(current ? 403 : 409, why);
    }
    requireChunked(asked);
    audit(exchange, verb, asked);
    return move;
  }

  /** Whether this node follows a leader and has that version, now or in a few seconds. */
  private boolean awaitState(long version) throws InterruptedException {
    long end = System.nanoTime() + STATE_WAIT.toNanos();
    while (version() < version || !parts.require().followsLeader()) {
      if (System.nanoTime() - end > 0) {
        return false;
      }
      Thread.sleep(50);
    }
    return true;
  }

  private Optional<SlotMove> unfinished(String id) {
    return cluster.control().state().services().values().stream()
        .flatMap(service -> service.moves().values().stream())
        .filter(move -> move.id().equals(id) && move.phase() == SlotMove.Phase.COPYING)
        .findAny();
  }

  private void audit(Exchange exchange, String verb, VolumeCalls.Request asked) {
    AuditLog.accepted(cluster.requester(exchange), change(verb, asked), version());
  }

  private static Change change(String verb, VolumeCalls.Request asked) {
    return new Change(verb, "volume", String.join(",", asked.volumes()), asked.moveId());
  }

  private long version() {
    return cluster.control().state().version();
  }

  private String self() {
    return cluster.control().localStatus().nodeId();
  }
}
