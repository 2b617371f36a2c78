package io.meshd.daemon.rest.move;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.MapMaker;
import io.meshd.api.Moves;
import io.meshd.api.SourceKind;
import io.meshd.api.http.UnixHttp;
import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.tasks.engine.CheckedArchive;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.engine.VolumeArchive;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Makes and checks the copies on the target of a move.
 *
 * <p>Calls for one volume take turns. A copy that has passed its check is not written again, only
 * compared, because the leader may be about to start the task on it. Only volumes with the move's
 * label are ever removed, and none of a plugin: its storage may be the source's after all.
 */
final class VolumeReceiver {
  private static final Duration REMOVAL_LIMIT = Duration.ofMinutes(30);

  /** Opens the source's response to {@link VolumeCalls#SEND}. */
  @FunctionalInterface
  interface Source {
    UnixHttp.Answer open(String volume) throws IOException;
  }

  private final Engine engine;
  private final Map<String, ReentrantLock> turns = new MapMaker().weakValues().makeMap();

  /** The ID of the move whose copy has passed its check, by volume. */
  private final Map<String, String> checked = new ConcurrentHashMap<>();

  VolumeReceiver(Engine engine) {
    this.engine = engine;
  }

  /** The last report says whether all volumes are there. An interrupt aborts the copy. */
  void copy(SlotMove move, Source source, Consumer<Moves.Report> progress) {
    for (String volume : move.volumes()) {
      ReentrantLock turn = turn(volume);
      try {
        turn.lockInterruptibly();
        try {
          copy(move.id(), volume, source, progress);
        } finally {
          turn.unlock();
        }
      } catch (IOException | InterruptedException | RuntimeException e) {
        progress.accept(
            Moves.Report.failed(
                "cannot copy volume %s: %s"
                    .formatted(volume, Objects.requireNonNullElse(e.getMessage(), e.toString()))));
        return;
      }
    }
    progress.accept(Moves.Report.DONE);
  }

  private void copy(String moveId, String volume, Source source, Consumer<Moves.Report> progress)
      throws IOException, InterruptedException {
    LongConsumer copied = n -> progress.accept(new Moves.Report(Moves.Step.COPYING, volume, n, ""));
    LongConsumer read = n -> progress.accept(new Moves.Report(Moves.Step.CHECKING, volume, n, ""));
    copied.accept(0);
    try (UnixHttp.Answer sent = source.open(volume)) {
      VolumeDefinition wanted = new VolumeDefinition(ReportLines.read(sent.body(), JsonNode.class));
      // Options of the local driver could name any directory of this node.
      if (!wanted.kind().isNamedVolume()) {
        throw new IOException("it is a directory or a mount of the source");
      }
      boolean complete =
          moveId.equals(checked.get(volume)) && VolumeDefinition.find(engine, volume) != null;
      if (!complete) {
        var _ = remove(moveId, volume);
      }
      VolumeDefinition created = wanted.create(engine, volume, moveId);
      if (!moveId.equals(created.moveId())) {
        throw new IOException("the target has another volume of that name");
      }
      try (VolumeArchive archive = VolumeArchive.open(engine, volume, false)) {
        CheckedArchive tar = new CheckedArchive(sent.body(), copied);
        if (!complete) {
          requireEmpty(archive, volume);
          archive.write(tar);
        }
        CheckedArchive.Sum expected = tar.finish();
        CheckedArchive.Sum found = flushAndSum(archive, created, read);
        if (!found.equals(expected)) {
          checked.remove(volume);
          throw new IOException("the copy differs: " + found + " instead of " + expected);
        }
        checked.put(volume, moveId);
      }
    }
  }

  private static void requireEmpty(VolumeArchive archive, String volume) throws IOException {
    try (CheckedArchive tar = new CheckedArchive(archive.read(), _ -> {})) {
      if (!tar.isEmpty()) {
        throw new IOException(
            "the target's plugin has data for it. If that is a partial copy, run `docker volume rm %s` there; if the nodes share this storage, cancel the move and use --no-copy"
                .formatted(volume));
      }
    }
  }

  /** The Engine flushes nothing, and a database would not expect to lose old files in a crash. */
  private static CheckedArchive.Sum flushAndSum(
      VolumeArchive archive, VolumeDefinition volume, LongConsumer progress)
      throws IOException, InterruptedException {
    String directory = volume.json().path("Mountpoint").asText();
    String sync = ToolRun.find("sync");
    Process flush =
        new ProcessBuilder(
                volume.kind() == SourceKind.VOLUME && Files.isDirectory(Path.of(directory))
                    ? List.of(sync, "-f", directory)
                    : List.of(sync))
            .start();
    try (CheckedArchive tar = new CheckedArchive(archive.read(), progress)) {
      CheckedArchive.Sum sum = tar.finish();
      if (flush.waitFor() != 0) {
        throw new IOException("the target cannot write the copy to its disk");
      }
      return sum;
    } finally {
      flush.destroy();
    }
  }

  /** Removes the copies of a cancelled move, and returns the names of those that remain. */
  List<String> discard(String moveId, List<String> volumes)
      throws IOException, InterruptedException {
    List<String> left = new ArrayList<>();
    for (String volume : volumes) {
      ReentrantLock turn = turn(volume);
      turn.lockInterruptibly();
      try {
        if (remove(moveId, volume)) {
          left.add(volume);
        }
      } finally {
        turn.unlock();
      }
    }
    return left;
  }

  /** Returns whether the move's copy remains, as a plugin's does. */
  private boolean remove(String moveId, String volume) throws IOException {
    checked.remove(volume, moveId);
    VolumeArchive.removeLeftovers(engine);
    VolumeDefinition present = VolumeDefinition.find(engine, volume);
    if (present == null || !moveId.equals(present.moveId())) {
      return false;
    }
    if (present.kind() != SourceKind.VOLUME) {
      return true;
    }
    try (EngineAnswer answer =
        engine.ask("DELETE", VolumeDefinition.path(volume), null, Map.of(), REMOVAL_LIMIT)) {
      answer.json();
      return false;
    }
  }

  private ReentrantLock turn(String volume) {
    return turns.computeIfAbsent(volume, _ -> new ReentrantLock(true));
  }
}
