package io.meshd.cli.stack;

import io.meshd.cli.command.Session;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.TempDirectory;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.PriorityQueue;

/**
 * Holds back the lines of many tasks until {@link #release}, which prints them by their times.
 * Later lines are printed as they come. Logs can be larger than the memory, so each stream of a
 * task waits in a temporary file, which has no name. Thread-safe.
 */
final class LogSorter {
  private final Session session;
  private final Map<String, Spool> spools = new LinkedHashMap<>();
  private boolean released;

  /** The lines of one stream, which are in order already. */
  private static final class Spool {
    final int number;
    final boolean stderr;
    final FileChannel file =
        FileChannel.open(
            Files.createTempFile(TempDirectory.find(), "meshctl-logs", null),
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE);
    final DataOutputStream out =
        new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file)));
    final DataInputStream in =
        new DataInputStream(new BufferedInputStream(Channels.newInputStream(file)));
    long lines;
    Instant nextTime = Instant.MIN;

    Spool(int number, boolean stderr) throws IOException {
      this.number = number;
      this.stderr = stderr;
    }

    void offerNext(PriorityQueue<Spool> queue) throws IOException {
      if (lines-- > 0) {
        nextTime = Instant.ofEpochSecond(in.readLong(), in.readInt());
        queue.add(this);
      } else {
        file.close();
      }
    }
  }

  LogSorter(Session session) {
    this.session = session;
  }

  synchronized void add(String task, boolean stderr, Instant time, byte[] line) {
    if (released) {
      session.pass(stderr, line);
      return;
    }
    try {
      Spool spool = spools.get(task + stderr);
      if (spool == null) {
        spool = new Spool(spools.size(), stderr);
        spools.put(task + stderr, spool);
      }
      spool.out.writeLong(time.getEpochSecond());
      spool.out.writeInt(time.getNano());
      spool.out.writeInt(line.length);
      spool.out.write(line);
      spool.lines++;
    } catch (IOException e) {
      throw failure(e);
    }
  }

  synchronized void release() {
    released = true;
    PriorityQueue<Spool> queue =
        new PriorityQueue<>(
            Comparator.comparing((Spool one) -> one.nextTime).thenComparingInt(one -> one.number));
    try {
      for (Spool spool : spools.values()) {
        spool.out.flush();
        spool.file.position(0);
        spool.offerNext(queue);
      }
      for (Spool first = queue.poll(); first != null; first = queue.poll()) {
        session.pass(first.stderr, first.in.readNBytes(first.in.readInt()));
        first.offerNext(queue);
      }
    } catch (IOException e) {
      throw failure(e);
    }
    spools.clear();
  }

  private static Failure failure(IOException cause) {
    return new Failure(
        "cannot sort the logs in %s: %s. Limit them with --tail or --since, or use `meshctl service logs`."
            .formatted(TempDirectory.find(), cause.getMessage()));
  }
}
