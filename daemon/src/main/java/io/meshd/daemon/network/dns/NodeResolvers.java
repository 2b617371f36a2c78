package io.meshd.daemon.network.dns;

import io.meshd.daemon.host.linux.ResolvConf;
import io.meshd.dataplane.sys.thread.PeriodicCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The nameservers of the node's resolv.conf; follows changes within a second. */
final class NodeResolvers implements Supplier<List<String>>, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeResolvers.class);

  /** A change this long after another one always gives the file another time. */
  private static final Duration RESOLUTION = Duration.ofSeconds(1);

  private final Path file;
  private final PeriodicCheck check;
  private volatile List<String> servers = List.of();

  /** The text of resolv.conf that {@link #servers} was parsed from. */
  private String text = "";

  /** The file as it was read, unless it was so new that a later change might look the same. */
  private @Nullable Stamp read;

  private record Stamp(@Nullable Object inode, FileTime time, long size) {
    boolean isSettled() {
      return System.currentTimeMillis() - time.toMillis() > RESOLUTION.toMillis();
    }
  }

  private String lastProblem = "";

  NodeResolvers(Path file) {
    this.file = file;
    update();
    this.check = PeriodicCheck.start(this::update);
  }

  @Override
  public List<String> get() {
    return servers;
  }

  private void update() {
    try {
      BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
      Stamp stamp = new Stamp(found.fileKey(), found.lastModifiedTime(), found.size());
      if (stamp.equals(read)) {
        return;
      }
      read = stamp.isSettled() ? stamp : null;
      String now = ResolvConf.readText(file);
      if (!now.equals(text)) {
        servers = ResolvConf.parse(now).nameservers();
        text = now;
      }
      lastProblem = "";
    } catch (IOException | RuntimeException | Error e) {
      // The resolvers that were read last stay in use; the next check reads the file again.
      if (!lastProblem.equals(e.toString())) {
        lastProblem = e.toString();
        LOG.warn("cannot read the node's DNS resolver configuration: {}", lastProblem);
      }
    }
  }

  @Override
  public void close() {
    check.close();
  }
}
