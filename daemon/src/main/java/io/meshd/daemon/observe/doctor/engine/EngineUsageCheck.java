package io.meshd.daemon.observe.doctor.engine;

import io.meshd.api.DiskLevel;
import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.control.NodeRequests;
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
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Says what takes the space on a disk of the Engine that is nearly full. It advises none of
 * Docker's prune commands for images, containers or volumes: they also remove what a rollback, a
 * stopped service or a held slot needs.
 *
 * @param ownImages IDs of the images that meshd removes by itself
 * @param isNeeded asks the leader whether the cluster needs an image
 */
public record EngineUsageCheck(
    String hostname,
    NodeDisks.Reading disks,
    EngineUsage usage,
    Set<String> ownImages,
    NodeRequests.Question<Item, Boolean> isNeeded)
    implements Check {
  private static final Duration WAIT = Duration.ofSeconds(5);
  private static final Duration LEADER_WAIT = Duration.ofSeconds(2);
  private static final int CONCURRENT_REQUESTS = 8;
  private static final int NAMED = 3;
  private static final long MIN_BYTES = 1 << 20;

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
          otherFiles());
    }
  }

  /**
   * Returns the images that the leader has found unneeded in time, and notes if it has not told of
   * all.
   */
  private List<Item> unneeded(List<Item> images, Notes notes) throws InterruptedException {
    var responses = NodeRequests.ask(images, CONCURRENT_REQUESTS, LEADER_WAIT, isNeeded);
    List<String> failures =
        responses.stream()
            .filter(one -> one.answer() == null)
            .map(one -> String.valueOf(one.failure()))
            .toList();
    if (!failures.isEmpty()) {
      notes
          .about("disk", hostname + "/unchecked-images")
          .note(
              FindingCode.ENGINE_DISK_USAGE,
              "the leader has not said whether the cluster needs %d of the unused images: %s"
                  .formatted(failures.size(), failures.getFirst()),
              "run `meshctl doctor` again when it can. Do not prune images: a rollback may need them");
    }
    return responses.stream()
        .filter(one -> Objects.equals(one.answer(), false))
        .map(NodeRequests.Answer::target)
        .toList();
  }

  void report(List<Item> items, Notes notes) throws InterruptedException {
    for (Kind kind : Kind.values()) {
      List<Item> found =
          items.stream()
              .filter(item -> item.kind() == kind && item.bytes() > 0)
              .filter(item -> !ownImages.contains(item.id()))
              .sorted(Comparator.comparingLong(Item::bytes).reversed())
              .toList();
      List<Item> largestFirst = kind == Kind.IMAGE ? unneeded(found, notes) : found;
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
          otherFiles());
    }
  }

  /**
   * du stays on one file system, so it must start at the mount point of the one that is filling.
   */
  private String otherFiles() {
    return disks.engine().stream()
        .filter(disk -> disk.level() != DiskLevel.OK)
        .map(disk -> "`du -xh -d2 $(stat -c %%m %s)`".formatted(disk.directory()))
        .collect(Collectors.joining(" and ", "look for large directories with ", ""));
  }

  private static String subject(Kind kind) {
    return switch (kind) {
      case IMAGE -> "unused images that no service needs and meshd does not remove";
      case LOG -> "containers' logs";
      case WRITABLE_LAYER -> "files that containers wrote outside volumes";
      case VOLUME -> "volumes";
      case BUILD_CACHE -> "build caches";
    };
  }

  private static String fix(Item largest) {
    return switch (largest.kind()) {
      case IMAGE ->
          "remove single images with `docker image rm NAME`, unless you need them yourself. Do not prune images: that also removes those for rollbacks";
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
