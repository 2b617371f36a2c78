package io.meshd.daemon.observe.doctor.host;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.FindingCode;
import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks the free space and inodes where the Docker Engine keeps images and containers.
 *
 * @param info the Engine's last {@code /info}, because a full disk may have stopped it since
 */
public record EngineDiskCheck(JsonNode info) implements Check {
  /** A disk is low if less than this is free, and also less than {@link #LOW_PERCENT}. */
  private static final long LOW_MEBIBYTES = 2048;

  private static final int LOW_PERCENT = 5;
  private static final Pattern ROOT = Pattern.compile("\\s*root\\s*=\\s*[\"'](/[^\"']*)");
  private static final String FIX =
      "remove unused images, containers or logs (see `docker system df`), or enlarge the file system";

  @Override
  public void run(Notes notes) throws IOException {
    for (String directory : directories(Path.of("/etc/containerd/config.toml"))) {
      judge(directory, notes);
    }
  }

  /** With containerd's image store, layers are in its root, unless dockerd runs its own. */
  List<String> directories(Path containerdConfig) throws IOException {
    List<String> all = new ArrayList<>();
    if (info.hasNonNull("DockerRootDir")) {
      all.add(info.path("DockerRootDir").asText());
    }
    if (info.path("DriverStatus").toString().contains("io.containerd.snapshotter")
        && info.at("/Containerd/Address").asText().matches("|(/var)?/run/containerd/.*")) {
      all.add(containerdRoot(containerdConfig));
    }
    return all;
  }

  private static String containerdRoot(Path config) throws IOException {
    List<String> lines = Files.isReadable(config) ? Files.readAllLines(config) : List.of();
    return lines.stream()
        .takeWhile(line -> !line.strip().startsWith("["))
        .map(ROOT::matcher)
        .filter(root -> root.lookingAt())
        .map(root -> root.group(1))
        .findFirst()
        .orElse("/var/lib/containerd");
  }

  /** Runs stat(1), because the JDK does not count inodes. */
  private static void judge(String directory, Notes notes) throws IOException {
    ToolRun stat =
        ToolRun.run(
            List.of(ToolRun.find("stat"), "-f", "-c", "%S %a %b %d %c", "--", directory), "");
    String place = directory + ", where the Docker Engine stores its data";
    if (stat.exit() != 0) { // as when meshd runs in a container
      notes.ok("not checked: meshd cannot see " + place);
      return;
    }
    double[] figures =
        Stream.of(stat.out().strip().split(" ", -1)).mapToDouble(Double::parseDouble).toArray();
    long free = (long) (figures[0] * figures[1]) >> 20;
    if (free < LOW_MEBIBYTES && isLow(figures[1], figures[2])) {
      report(free, "MiB", place, notes);
    } else if (isLow(figures[3], figures[4])) {
      report((long) figures[3], "inodes", place, notes);
    } else {
      notes.ok("%d MiB are free in %s".formatted(free, place));
    }
  }

  /** False for a total of 0, which means no limit, as for the inodes of btrfs. */
  private static boolean isLow(double free, double total) {
    return free * 100 < total * LOW_PERCENT;
  }

  private static void report(long free, String unit, String place, Notes notes) {
    String text = "%d %s are free in %s".formatted(free, unit, place);
    if (free == 0) {
      notes.error(
          FindingCode.ENGINE_DISK_FULL,
          text + ": the disk is full, so containers cannot start or write",
          FIX);
    } else {
      notes.warning(FindingCode.ENGINE_DISK_LOW, "only " + text, FIX);
    }
  }
}
