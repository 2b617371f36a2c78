package io.meshd.daemon.cluster.backup;

import io.meshd.daemon.state.format.Heap;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Collects a large file without copying it as it grows. Throws {@link Heap.TooSmallException}
 * before it exhausts the heap.
 */
final class BlockBuffer extends OutputStream {
  private final List<byte[]> blocks = new ArrayList<>();
  private int size;

  @Override
  public void write(int value) {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    requireRoom(length);
    blocks.add(Arrays.copyOfRange(bytes, offset, offset + length));
    size = Math.addExact(size, length);
  }

  byte[] toArray() {
    requireRoom(size);
    ByteBuffer all = ByteBuffer.allocate(size);
    blocks.forEach(all::put);
    return all.array();
  }

  private static void requireRoom(int bytes) {
    if (!Heap.hasRoom(bytes)) {
      throw new Heap.TooSmallException("a backup in addition to the cluster state");
    }
  }
}
