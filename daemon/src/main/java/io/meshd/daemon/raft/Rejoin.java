package io.meshd.daemon.raft;

import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.system.Configuration;
import io.atomix.storage.StorageException;
import io.meshd.daemon.host.disk.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Replaces a member whose log is damaged by a new member. The old folder is renamed to {@code
 * raft.damaged-<time>}. The file {@code rejoin} in the new folder lists the members to join and the
 * old names to remove until both are done. So nobody relies on the damaged member's votes.
 *
 * @param former former member names of this node, to be removed
 * @param others members to join
 */
record Rejoin(List<String> former, List<String> others) {
  private static final String FILE = "rejoin";
  private static final int KEPT = 2;

  /** Reads the file of an unfinished rejoin, or returns null. */
  static @Nullable Rejoin read(Path folder) throws IOException {
    Path file = folder.resolve(FILE);
    if (!Files.exists(file)) {
      return null;
    }
    List<String> former = new ArrayList<>();
    List<String> others = new ArrayList<>();
    for (String line : Files.readAllLines(file, StandardCharsets.US_ASCII)) {
      if (line.startsWith("former ")) {
        former.add(line.substring(7));
      } else if (line.startsWith("other ")) {
        others.add(line.substring(6));
      }
    }
    return new Rejoin(former, others);
  }

  static boolean isBegun(Path folder) {
    return Files.exists(folder.resolve(FILE));
  }

  /** Plans a rejoin from a damaged folder; null if the member was alone or knows no others. */
  static @Nullable Rejoin of(Path folder, RaftStorage storage) throws IOException {
    String former = MemberFile.read(folder);
    List<String> others = new ArrayList<>();
    try {
      Configuration known = new ConfigurationFile(storage).loadConfiguration();
      if (known != null) {
        known.members().forEach(member -> others.add(member.memberId().id()));
      }
    } catch (StorageException _) {
      return null;
    }
    others.remove(former);
    return former == null || others.isEmpty() ? null : new Rejoin(List.of(former), others);
  }

  /** What an operator must know while the rejoin does not succeed. */
  String advice() {
    String force = "run 'meshctl swarm init --force-new-cluster' on ";
    return others.size() == 1
        ? "One of two managers cannot rejoin, because the other has no quorum without it: "
            + force
            + "the other manager, then remove this node and join it again"
        : "If the other managers have lost their quorum permanently, " + force + "one of them";
  }

  /** Renames the damaged folder ({@value #KEPT} are kept) and creates a new one with this file. */
  void begin(Path folder) throws IOException {
    Path name = folder.toAbsolutePath().normalize();
    DamagedLogs.setAside(name);
    DurableFiles.createFolder(name);
    write(name);
    DamagedLogs.delete(name, KEPT);
  }

  /** Restarts a rejoin after a crash: the name used so far is removed too. */
  Rejoin restart(Path folder) throws IOException {
    String interrupted = MemberFile.read(folder);
    List<String> all = new ArrayList<>(former);
    if (interrupted != null && !all.contains(interrupted)) {
      all.add(interrupted);
    }
    Rejoin next = new Rejoin(all, others);
    next.write(folder);
    try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
      for (Path file : files) {
        if (!file.endsWith(FILE)) {
          Files.delete(file);
        }
      }
    }
    return next;
  }

  private void write(Path folder) throws IOException {
    StringBuilder text = new StringBuilder();
    former.forEach(name -> text.append("former ").append(name).append('\n'));
    others.forEach(name -> text.append("other ").append(name).append('\n'));
    DurableFiles.write(folder.resolve(FILE), text.toString().getBytes(StandardCharsets.US_ASCII));
  }

  static void done(Path folder) throws IOException {
    DurableFiles.delete(folder.resolve(FILE));
  }
}
