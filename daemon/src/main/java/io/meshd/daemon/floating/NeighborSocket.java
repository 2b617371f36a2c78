package io.meshd.daemon.floating;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A packet(7) socket for one address's {@link NeighborFrames} on one link. Not thread-safe. */
final class NeighborSocket implements AutoCloseable {
  private static final int AF_PACKET = 17;
  private static final int SOCK_RAW = 3;
  private static final int SOL_SOCKET = 1;
  private static final int SO_ATTACH_FILTER = 26;
  private static final int FRAME_BYTES = 128;

  /** Limits the time that a flood of frames takes from a tick. */
  private static final int MOST_FRAMES = 1024;

  // Instructions of classic BPF (linux/filter.h).
  private static final short LOAD_WORD = 0x20;
  private static final short JUMP_IF_EQUAL = 0x15;
  private static final short RETURN = 0x06;

  private final MemorySegment memory = Arena.ofAuto().allocate(FRAME_BYTES, 8);
  private final NeighborFrames frames;
  private final int fd;

  /** {@code device}: the link's index. */
  NeighborSocket(int device, NeighborFrames frames) throws IOException {
    this.frames = frames;
    fd =
        Errno.check(
            Libc.socket(AF_PACKET, SOCK_RAW | Libc.SOCK_NONBLOCK | Libc.SOCK_CLOEXEC, 0),
            "cannot open a packet socket, which needs CAP_NET_RAW");
    try {
      filter();
      ByteBuffer name = cleared(); // struct sockaddr_ll
      name.putShort((short) AF_PACKET).order(ByteOrder.BIG_ENDIAN).putShort(frames.etherType());
      name.order(ByteOrder.nativeOrder()).putInt(device);
      Errno.check(Libc.bind(fd, memory.address(), 20), "cannot bind a packet socket");
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  private ByteBuffer cleared() {
    return memory.fill((byte) 0).asByteBuffer().order(ByteOrder.nativeOrder());
  }

  /** Has the kernel pass only frames with the end of the address at the right place. */
  private void filter() throws IOException {
    ByteBuffer program = cleared(); // struct sock_fprog, then the instructions
    program.putShort(0, (short) 4).putLong(8, memory.address() + 16).position(16);
    program.putShort(LOAD_WORD).putShort((short) 0).putInt(frames.suffixOffset());
    program.putShort(JUMP_IF_EQUAL).put((byte) 0).put((byte) 1).putInt(frames.suffix());
    program.putShort(RETURN).putShort((short) 0).putInt(FRAME_BYTES);
    program.putShort(RETURN).putShort((short) 0).putInt(0);
    Errno.check(
        Libc.setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, memory.address(), 16),
        "cannot filter a packet socket");
  }

  void probe() {
    send(frames.probe());
  }

  void announce() {
    send(frames.announcement());
  }

  /** A frame that the kernel refuses is like one that the link loses: both kinds are repeated. */
  private void send(byte[] frame) {
    cleared().put(frame);
    Libc.send(fd, memory.address(), frame.length, 0);
  }

  /** The MAC of a machine that has claimed the address since the last call, or null. */
  @Nullable String claimant(Predicate<String> ignored) {
    String found = null;
    for (int i = 0; i < MOST_FRAMES; i++) {
      long length = Libc.recv(fd, memory.address(), FRAME_BYTES, 0);
      if (length < 0) {
        break;
      }
      String mac = frames.claimant(memory.asSlice(0, length).toArray(JAVA_BYTE));
      if (mac != null && !ignored.test(mac)) {
        found = mac;
      }
    }
    return found;
  }

  @Override
  public void close() {
    Libc.close(fd);
  }
}
