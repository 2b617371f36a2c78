package io.meshd.daemon.observe.doctor.engine;

import io.meshd.api.DiskLevel;
import io.meshd.api.FindingCode;
import io.meshd.daemon.host.disk.NodeDisks;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.tasks.engine.EngineUsage;
import io.meshd.daemon.tasks.engine.EngineUsage.Item;
import io.meshd.daemon.tasks.engine.EngineUsage.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Says what takes the space on a disk of the Engine that is nearly full. It advises none of
 * Docker's prune commands for images, containers or volumes: they also remove what a rollback, a
 * stopped service or a held slot needs.
 *
 * @param ownImages IDs of the images that meshd removes by itself
 */
public record EngineUsageCheck(
    String hostname, NodeDisks.Reading disks, EngineUsage usage, Set<String> ownImages)
    implements Check {
  private static final Duration WAIT = Duration.ofSeconds(5);
  private static final int NAMED = 3;
  private static final long MIN_BYTES = 1 << 20;
  private static final String OTHER_FILES = "look for large directories with `du -xh -d2 /`";

  @Override
  public void run(Notes notes) throws InterruptedException {
    if (disks.engine().stream().allMatch(disk -> disk.level() == DiskLevel.OK)) {
      return;
    }
    try {
      List<Item> items = usage.read(WAIT);
      if (items == null) {
        notes.note(
            FindingCode.ENGINE_DISK_USAGE,
            "the Docker Engine is still counting what takes its disk space",
            "run `meshctl doctor` again in a few minutes");
      } else {
        report(items, notes);
      }
    } catch (IOException e) {
      notes.note(
          FindingCode.ENGINE_DISK_USAGE,
          "the Docker Engine cannot tell what takes its disk space: " + e.getMessage(),
          OTHER_FILES);
    }
  }

  private void report(List<Item> items, Notes notes) {
    for (Kind kind : Kind.values()) {
      List<Item> largestFirst =
          items.stream()
              .filter(item -> item.kind() == kind && item.bytes() > 0)
              .filter(item -> !ownImages.contains(item.id()))
              .sorted(Comparator.comparingLong(Item::bytes).reversed())
              .toList();
      long bytes = largestFirst.stream().mapToLong(Item::bytes).sum();
      if (bytes >= MIN_BYTES) {
        String names =
            largestFirst.stream()
                .limit(NAMED)
                .map(item -> "%s (%d MiB)".formatted(item.name(), item.bytes() >> 20))
                .collect(Collectors.joining(", ", ", most of all ", ""));
        notes
            .about("disk", hostname + "/" + kind.word())
            .note(
                FindingCode.ENGINE_DISK_USAGE,
                "%s take %d MiB%s"
                    .formatted(subject(kind), bytes >> 20, kind == Kind.BUILD_CACHE ? "" : names),
                fix(largestFirst.getFirst()));
      }
    }
    if (notes.isEmpty()) {
      notes.note(
          FindingCode.ENGINE_DISK_USAGE,
          "no images, containers or volumes were found that you could remove to free space",
          OTHER_FILES);
    }
  }

  private static String subject(Kind kind) {
    return switch (kind) {
      case IMAGE -> "unused images that meshd does not remove";
      case LOG -> "containers' logs";
      case WRITABLE_LAYER -> "files that containers wrote outside volumes";
      case VOLUME -> "volumes";
      case BUILD_CACHE -> "build caches";
    };
  }

  private static String fix(Item largest) {
    return switch (largest.kind()) {
      case IMAGE ->
          "remove single images with `docker image rm NAME`, but none to which a service or a stack may be rolled back. Do not prune images: that removes those too";
      case LOG ->
          "`truncate -s 0 %s` discards the lines of the largest; a container from before the log limit gets one when it is replaced"
              .formatted(largest.id());
      case WRITABLE_LAYER ->
          "`docker diff %s` lists them; delete what the container does not need. Do not prune containers: a stopped Compose service keeps its own"
              .formatted(largest.name());
      case VOLUME ->
          "enlarge the file system, or move a service with `meshctl service move SERVICE NODE`. Do not prune volumes: one without a container may have a service's only data";
      case BUILD_CACHE -> "run `docker builder prune`, which only makes the next build slower";
    };
  }
}
