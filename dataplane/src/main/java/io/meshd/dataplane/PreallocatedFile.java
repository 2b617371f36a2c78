package io.meshd.dataplane;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.meshd.dataplane.sys.PrivateFiles;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A mapped file whose disk space is allocated before it is touched. A page of a sparse file gets
 * its space on the first write; if the file system is full then, the kernel sends SIGBUS, which
 * Java throws as an {@link InternalError} in the middle of a change.
 */
public final class PreallocatedFile implements AutoCloseable {
  private static final int CHUNK = 64 * 1024;

  private final FileChannel channel;
  private final ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK);

  private PreallocatedFile(FileChannel channel) {
    this.channel = channel;
  }

  /** Opens the file; creates it, for root alone, and its folder if they are missing. */
  public static PreallocatedFile open(Path file) throws IOException {
    Path folder = file.toAbsolutePath().getParent();
    if (folder != null) {
      Files.createDirectories(folder);
    }
    return new PreallocatedFile(PrivateFiles.open(file, CREATE, READ, WRITE));
  }

  /** Opens a file in a directory that is for root alone, too. */
  public static PreallocatedFile openIn(Path directory, String name) throws IOException {
    return open(PrivateFiles.directory(directory).resolve(name));
  }

  /**
   * Allocates disk space for a range by writing its bytes back; missing bytes become zeros. Nobody
   * else may write to the range meanwhile.
   *
   * @return false if the disk is full or cannot be written
   */
  public synchronized boolean allocate(long from, long to) {
    try {
      for (long at = from; at < to; ) {
        chunk.clear().limit((int) Math.min(CHUNK, to - at));
        while (chunk.hasRemaining() && channel.read(chunk, at + chunk.position()) >= 0) {}
        MemorySegment.ofBuffer(chunk).fill((byte) 0);
        chunk.rewind();
        while (chunk.hasRemaining()) {
          at += channel.write(chunk, at);
        }
      }
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Reads up to the end of the file, or until {@code into} is full, and flips the buffer. Unlike a
   * read of the mapped memory this takes no disk space where the file has none.
   */
  public void read(ByteBuffer into, long at) throws IOException {
    while (into.hasRemaining() && channel.read(into, at + into.position()) >= 0) {}
    into.flip();
  }

  /** Maps the first {@code size} bytes. A shorter file grows, without disk space for the rest. */
  public MemorySegment map(long size, Arena arena) throws IOException {
    return channel.map(MapMode.READ_WRITE, 0, size, arena);
  }

  public long size() throws IOException {
    return channel.size();
  }

  /** Empties the file and frees its disk space. */
  public void truncate() throws IOException {
    channel.truncate(0);
  }

  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException _) {
      // nothing is buffered, so nothing is lost
    }
  }
}
