package io.meshd.daemon.rest.move;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.util.concurrent.Uninterruptibles;
import io.meshd.api.SourceKind;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.host.disk.TimedFileCalls;
import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.VolumeArchive;
import io.meshd.daemon.tasks.runtime.ImageStore;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** A node's response to {@link VolumeCalls#CHECK}, which {@link MoveReadiness} judges. */
final class NodeReadiness {
  private static final long MAX_RESERVE = 1L << 30;
  private static final int PULL_SECONDS = 4;
  private static final String MEASURE_SECONDS = "10";

  private final Engine engine;
  private final WhileActive<ImageStore> images;
  private final TimedFileCalls<Boolean> files = new TimedFileCalls<>(TimedFileCalls.LIMIT);

  /** The pulls that outlast a call, by image. The next call takes the result. */
  private final Map<String, Future<Boolean>> pulls = new ConcurrentHashMap<>();

  NodeReadiness(Engine engine, WhileActive<ImageStore> images) {
    this.engine = engine;
    this.images = images;
  }

  /** The bytes that a copy may take. It leaves 5 % of the disk free, but at most 1 GiB. */
  static long spareBytes(String directory) {
    File file = new File(directory);
    return file.getUsableSpace() - Math.min(MAX_RESERVE, file.getTotalSpace() / 20);
  }

  VolumeCalls.Readiness check(VolumeCalls.Needs needs) throws InterruptedException {
    try {
      JsonNode info = engine.document("/info");
      for (String path : needs.binds()) {
        if (!files.call(path, () -> Files.exists(Path.of(path)))) {
          throw new IOException("the bind source " + path + " does not exist there");
        }
      }
      if (needs.image() != null && !hasPulled(needs.image(), needs.login())) {
        return new VolumeCalls.Readiness(null, true, null, 0, null);
      }
      if (needs.copies()) {
        probe();
      }
      // With userns-remap, the Engine's directory is named after the first user and group.
      Path root = Path.of(info.path("DockerRootDir").asText());
      boolean remaps = info.path("SecurityOptions").toString().contains("name=userns");
      return new VolumeCalls.Readiness(
          null,
          false,
          usedBytes(needs.volumes()),
          spareBytes(root.resolve("volumes").toString()),
          remaps ? String.valueOf(root.getFileName()) : null);
    } catch (IOException | ApiException e) {
      return new VolumeCalls.Readiness(String.valueOf(e.getMessage()), false, null, 0, null);
    }
  }

  private void probe() throws IOException, InterruptedException {
    try {
      VolumeArchive.probe(engine);
    } catch (IOException | ApiException e) {
      throw new IOException("its Engine cannot run GNU tar in a container: " + e.getMessage(), e);
    }
  }

  private boolean hasPulled(String image, @Nullable RegistryAuth login)
      throws IOException, InterruptedException {
    ImageStore store = images.require();
    FutureTask<Boolean> fresh =
        new FutureTask<>(
            () -> {
              store.ensure(image, login == null ? null : login.header());
              return true;
            });
    Future<Boolean> running = pulls.putIfAbsent(image, fresh);
    Future<Boolean> pull = Objects.requireNonNullElse(running, fresh);
    if (running == null) {
      Thread.ofVirtual().name("image-pull").start(() -> runAndForget(image, fresh));
    }
    try {
      var _ = pull.get(PULL_SECONDS, TimeUnit.SECONDS);
      pulls.remove(image, pull);
      return true;
    } catch (TimeoutException _) {
      return false;
    } catch (ExecutionException e) {
      pulls.remove(image, pull);
      String why = Objects.requireNonNull(e.getCause()).getMessage();
      throw new IOException("it cannot get the image %s: %s".formatted(image, why), e);
    }
  }

  /** A result that no call takes would be outdated for a later move. */
  private void runAndForget(String image, FutureTask<Boolean> pull) {
    pull.run();
    Uninterruptibles.sleepUninterruptibly(Duration.ofSeconds(PULL_SECONDS));
    pulls.remove(image, pull);
  }

  /** Counts blocks, so holes take nothing. Null for a plugin's volume, or for too many files. */
  private @Nullable Long usedBytes(List<String> volumes) throws IOException {
    List<String> du =
        new ArrayList<>(List.of(ToolRun.find("timeout"), MEASURE_SECONDS, "du", "-scB1"));
    for (String name : volumes) {
      VolumeDefinition volume = VolumeDefinition.find(engine, name);
      if (volume == null || volume.kind() != SourceKind.VOLUME) {
        return null;
      }
      du.add(volume.directory());
    }
    // du fails if the running task removes a file, but still prints the total.
    List<String> lines = volumes.isEmpty() ? List.of() : ToolRun.run(du, "").out().lines().toList();
    return lines.size() > volumes.size() ? Long.valueOf(lines.getLast().split("\t", 2)[0]) : null;
  }
}
