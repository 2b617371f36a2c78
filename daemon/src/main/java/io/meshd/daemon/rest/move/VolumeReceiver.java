package io.meshd.daemon.rest.move;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.MapMaker;
import io.meshd.api.Moves;
import io.meshd.api.SourceKind;
import io.meshd.api.http.UnixHttp;
import io.meshd.daemon.host.disk.DiskThreads;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.engine.TarContainer;
import io.meshd.daemon.tasks.engine.VolumeArchive;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Makes and checks the copies on the target of a move.
 *
 * <p>Calls for one volume take turns. A copy that has passed its check is not written again, only
 * compared with the source's checksum, because the leader may be about to start the task on it. A
 * copy that fails is removed immediately, which frees the disk. Only volumes with the move's label
 * are ever removed, and none of a plugin: its storage may be the source's after all.
 */
final class VolumeReceiver {
  private static final Duration REMOVAL_LIMIT = Duration.ofMinutes(30);

  /** Opens the source's response to {@link VolumeCalls#SEND}. */
  @FunctionalInterface
  interface Source {
    UnixHttp.Answer open(String volume) throws IOException;
  }

  private final Engine engine;
  private final Path runDir;
  private final Map<String, ReentrantLock> turns = new MapMaker().weakValues().makeMap();

  /** The copies that have passed their check, by volume. */
  private final Map<String, Checked> checked = new ConcurrentHashMap<>();

  private record Checked(String moveId, String sum) {}

  VolumeReceiver(Engine engine, Path runDir) {
    this.engine = engine;
    this.runDir = runDir;
  }

  /**
   * Forgets the checks of the moves that have ended. A call that has its volume's turn may still
   * need one; any later call for such a move fails when it opens the source.
   */
  void forgetChecks(Predicate<String> hasEnded) {
    checked.forEach(
        (volume, copy) -> {
          ReentrantLock turn = turn(volume);
          if (hasEnded.test(copy.moveId()) && turn.tryLock()) {
            try {
              checked.remove(volume, copy);
            } finally {
              turn.unlock();
            }
          }
        });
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
        String why =
            e instanceof EOFException
                ? "the source has closed the connection"
                : Objects.requireNonNullElse(e.getMessage(), e.toString());
        progress.accept(Moves.Report.failed("cannot copy volume %s: %s".formatted(volume, why)));
        return;
      }
    }
    progress.accept(Moves.Report.DONE);
  }

  private void copy(String moveId, String volume, Source source, Consumer<Moves.Report> progress)
      throws IOException, InterruptedException {
    progress.accept(new Moves.Report(Moves.Step.COPYING, volume, 0, ""));
    try (UnixHttp.Answer sent = source.open(volume)) {
      VolumeDefinition wanted = new VolumeDefinition(ReportLines.read(sent.body(), JsonNode.class));
      // Options of the local driver could name any directory of this node.
      if (!wanted.kind().isNamedVolume()) {
        throw new IOException("it is a directory or a mount of the source");
      }
      Checked earlier = checked.get(volume);
      if (earlier != null
          && earlier.moveId().equals(moveId)
          && VolumeDefinition.find(engine, volume) != null) {
        ArchiveStream.readArchive(sent.body(), (_, _) -> {});
        requireEqual(ArchiveStream.readSum(sent.body()), earlier.sum());
        return;
      }
      var _ = remove(moveId, volume);
      VolumeDefinition created = wanted.create(engine, volume, moveId);
      if (!moveId.equals(created.moveId())) {
        throw new IOException("the target has another volume of that name");
      }
      checked.put(volume, new Checked(moveId, unpack(sent.body(), volume, created, progress)));
    }
  }

  /** Returns the checksum on which both nodes agree. */
  private String unpack(
      InputStream in, String volume, VolumeDefinition created, Consumer<Moves.Report> progress)
      throws IOException, InterruptedException {
    boolean local = created.kind() == SourceKind.VOLUME;
    AtomicLong bytes = new AtomicLong();
    try (VolumeArchive archive = new VolumeArchive(engine, local ? volume : "")) {
      archive.open(volume, true, runDir);
      ArchiveStream.readArchive(
          in,
          (chunk, length) -> {
            if (local
                && DiskThreads.call(() -> NodeReadiness.spareBytes(created.directory())) < 0) {
              throw new IOException("the target's disk is almost full");
            }
            archive.write(chunk, length);
            progress.accept(
                new Moves.Report(Moves.Step.COPYING, volume, bytes.addAndGet(length), ""));
          });
      archive.endArchive();
      progress.accept(new Moves.Report(Moves.Step.CHECKING, volume, bytes.get(), ""));
      String expected = ArchiveStream.readSum(in);
      requireEqual(expected, archive.sum(Duration.ofDays(365)));
      archive.keep();
      return expected;
    }
  }

  private static void requireEqual(String expected, @Nullable String found) throws IOException {
    if (!expected.equals(found)) {
      throw new IOException(
          "the copy differs from the original in its files, links, owners or modes");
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
    checked.computeIfPresent(volume, (_, copy) -> copy.moveId().equals(moveId) ? null : copy);
    TarContainer.removeLeftovers(engine);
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
