package io.meshd.daemon.tasks.engine;

import io.meshd.daemon.host.disk.DiskThreads;
import io.meshd.daemon.host.linux.ToolRun;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Reads or writes a volume as a tar archive, in a {@link TarContainer}, and then computes a
 * checksum of the volume. The archive passes through a FIFO, because the Engine's streams are slow,
 * and lose their end if the reader is.
 *
 * <p>The script prints {@code open} once it has opened the FIFO, and finally {@code sum} and the
 * checksum. Any other line is a failure, since tar only warns of an attribute that it cannot set.
 */
public final class VolumeArchive implements AutoCloseable {
  /**
   * ACLs travel as extended attributes, which have numeric IDs. SELinux labels belong to the node,
   * and tar ignores only sockets.
   */
  private static final String TAR =
      "tar -b 512 -f - --numeric-owner --warning=no-file-ignored --warning=no-timestamp ";

  private static final String ATTRIBUTES =
      " --xattrs --xattrs-include='*' --xattrs-exclude=security.selinux ";

  private static final String PACK =
      TAR + "-c --format=posix --pax-option=delete=atime,delete=ctime --sparse" + ATTRIBUTES;

  /**
   * Covers names, types, owners, modes, links and contents. File systems differ in their holes, the
   * range of their times and the order of their attributes, and a plugin's has {@code lost+found}.
   * tar separates the hard links of a FIFO or a device, so those are counted.
   */
  private static final String SUM =
      """
      sum="$(%s -c --format=gnu --sort=name --mtime=@0 --anchored --exclude=./lost+found . | cksum)"
      sum="$sum $(find . ! -type d ! -type f ! -type l ! -type s -links +1 -printf x | wc -c)"\
      """
          .formatted(TAR);

  private static final String READ =
      "cd /volume; exec 3>/pipe; echo open; %s . >&3; exec 3>&-; %s; echo sum $sum"
          .formatted(PACK, SUM);

  /** A database would not expect to lose old files in a crash, so the copy is flushed. */
  private static final String WRITE =
      """
      cd /volume
      [ -z "$(find . -mindepth 1 ! -path ./lost+found -print -quit)" ] || {
        echo "the target's plugin has data for it already, so the nodes may share it"; exit 1
      }
      exec 3</pipe; echo open; %s -x -B %s <&3; cat <&3 >/dev/null
      sync -f . & %s; wait $!; echo sum $sum
      """
          .formatted(TAR, ATTRIBUTES, SUM);

  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int MAX_ERROR = 400;

  private final TarContainer container;
  private final CompletableFuture<String> opened = new CompletableFuture<>();
  private final CompletableFuture<String> sum = new CompletableFuture<>();
  private volatile @Nullable FileChannel pipe;

  /** {@code partial}: a volume that {@link #close} removes, unless it is kept; empty for none. */
  public VolumeArchive(Engine engine, String partial) {
    container = new TarContainer(engine, partial);
  }

  /** Fails if this node cannot run the programs of a copy. */
  public static void probe(Engine engine) throws IOException, InterruptedException {
    try (VolumeArchive archive = new VolumeArchive(engine, "")) {
      archive.run("sum=$(" + PACK + "-T /dev/null | cksum); echo open", List.of());
    }
  }

  /**
   * Starts tar. The volume must exist, because the Engine would create it.
   *
   * @param directory where the FIFO exists until both of its ends are open
   */
  public void open(String volume, boolean write, Path directory)
      throws IOException, InterruptedException {
    Path fifo = directory.resolve(container.name);
    ToolRun made = ToolRun.run(List.of(ToolRun.find("mkfifo"), "-m600", fifo.toString()), "");
    if (made.exit() != 0) {
      throw new IOException(made.err().strip());
    }
    Map<String, Object> mount =
        Map.of(
            "Type",
            "volume",
            "Source",
            volume,
            "Target",
            "/volume",
            "ReadOnly",
            !write,
            "VolumeOptions",
            Map.of("NoCopy", true));
    // While a FIFO is open for both directions, no other open blocks (fifo(7)).
    try (FileChannel _ =
        FileChannel.open(fifo, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      pipe = FileChannel.open(fifo, write ? StandardOpenOption.WRITE : StandardOpenOption.READ);
      run(write ? WRITE : READ, List.of(mount, TarContainer.bind(fifo.toString(), "/pipe")));
    } finally {
      Files.delete(fifo);
    }
  }

  private void run(String script, List<Map<String, Object>> mounts)
      throws IOException, InterruptedException {
    InputStream output = container.start(script, mounts);
    Thread.ofVirtual().name("tar-output").start(() -> watch(output));
    if (await(opened, LIMIT) == null) {
      throw new IOException("the container for tar did not start in time");
    }
  }

  private void watch(InputStream output) {
    try (BufferedReader lines =
        new BufferedReader(new InputStreamReader(output, StandardCharsets.UTF_8))) {
      String line = lines.readLine();
      if ("open".equals(line)) {
        opened.complete(line);
        line = lines.readLine();
      }
      if (line == null || !line.startsWith("sum ")) {
        throw new IOException(line == null ? "the container for tar has stopped" : shorten(line));
      }
      sum.complete(line);
    } catch (IOException e) {
      opened.completeExceptionally(e);
      sum.completeExceptionally(e);
      endArchive();
    }
  }

  /** The reason follows the file's name, which may be very long. */
  private static String shorten(String line) {
    return line.length() <= MAX_ERROR
        ? line
        : line.substring(0, MAX_ERROR / 2) + "..." + line.substring(line.length() - MAX_ERROR / 2);
  }

  /** Returns fewer bytes than {@code length} only at the end of the archive. */
  public int read(byte[] into, int offset, int length) throws IOException, InterruptedException {
    return transfer(
        () ->
            Channels.newInputStream(Objects.requireNonNull(pipe)).readNBytes(into, offset, length));
  }

  public void write(byte[] bytes, int length) throws IOException, InterruptedException {
    ByteBuffer buffer = ByteBuffer.wrap(bytes, 0, length);
    while (buffer.hasRemaining()) {
      var _ = transfer(() -> Objects.requireNonNull(pipe).write(buffer));
    }
  }

  private int transfer(DiskThreads.FileCall<Integer> call)
      throws IOException, InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException("the copy was aborted");
    }
    try {
      return DiskThreads.call(call);
    } catch (IOException e) {
      var _ = sum(LIMIT); // throws tar's own error
      throw e;
    }
  }

  /** Closes the FIFO. */
  public void endArchive() {
    FileChannel open = pipe;
    try {
      if (open != null) {
        open.close();
      }
    } catch (IOException _) {
      // The descriptor is released all the same.
    }
  }

  /**
   * Waits for the volume's checksum, which follows the archive; null if the limit passes first.
   *
   * @throws IOException with tar's first error or warning
   */
  public @Nullable String sum(Duration limit) throws IOException, InterruptedException {
    return await(sum, limit);
  }

  private static @Nullable String await(CompletableFuture<String> line, Duration limit)
      throws IOException, InterruptedException {
    try {
      return line.get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw new IOException(Objects.requireNonNull(e.getCause()).getMessage(), e);
    } catch (TimeoutException _) {
      return null;
    }
  }

  /** Declares the written volume complete. */
  public void keep() {
    container.keepVolume();
  }

  @Override
  public void close() throws IOException {
    endArchive();
    container.close();
  }
}
