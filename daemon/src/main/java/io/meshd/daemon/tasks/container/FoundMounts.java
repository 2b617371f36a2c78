package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Containers;
import io.meshd.api.MountData;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.host.disk.DiskThreads;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds what a task's mounts are on this node. The spec does not tell: the Engine uses an existing
 * volume whatever its options are, and a bind's source may be a socket or a file.
 */
final class FoundMounts {
  private FoundMounts() {}

  /** A {@link MountData} for each mount; null if the spec says the same of all. Blocks. */
  static @Nullable List<String> of(List<Containers.Mount> mounts, EngineCalls calls)
      throws IOException {
    List<MountData> found = new ArrayList<>();
    for (Containers.Mount mount : mounts) {
      found.add(of(mount, calls));
    }
    return found.equals(mounts.stream().map(MountData::of).toList())
        ? null
        : found.stream().map(MountData::word).toList();
  }

  private static MountData of(Containers.Mount mount, EngineCalls calls) throws IOException {
    String source = Objects.requireNonNullElse(mount.source(), "");
    if (SocketPaths.isBind(mount) && MountData.of(mount) != MountData.NONE) {
      return DiskThreads.call(() -> isNoDirectory(new File(source)))
          ? MountData.NONE
          : MountData.of(mount);
    }
    JsonNode volume =
        source.isEmpty() || !"volume".equalsIgnoreCase(mount.type())
            ? null
            : inspect(source, calls);
    if (volume == null) {
      return MountData.of(mount);
    }
    Map<String, String> options = new HashMap<>();
    volume.path("Options").forEachEntry((name, value) -> options.put(name, value.asText()));
    return MountData.ofVolume(volume.path("Driver").asText(), options);
  }

  private static boolean isNoDirectory(File source) {
    return source.exists() && !source.isDirectory();
  }

  /** Null if the Engine has no such volume. The container's creation reports any other refusal. */
  private static @Nullable JsonNode inspect(String volume, EngineCalls calls) throws IOException {
    try {
      return calls.get("/volumes/" + Engine.encoded(volume));
    } catch (RefusedException _) {
      return null;
    }
  }
}
