package io.meshd.daemon.network.floating;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/** A packet(7) socket for one kind of frame on one link. Not thread-safe. */
final class PacketSocket implements AutoCloseable {
  private static final int AF_PACKET = 17;
  private static final int SOCK_RAW = 3;
  private static final int SOL_SOCKET = 1;
  private static final int SO_ATTACH_FILTER = 26;
  private static final int FRAME_BYTES = 256;

  /** Limits the time that a flood of frames takes from a tick. */
  private static final int MOST_FRAMES = 1024;

  // Instructions of classic BPF (linux/filter.h).
  private static final short LOAD_WORD = 0x20;
  private static final short JUMP_IF_EQUAL = 0x15;
  private static final short RETURN = 0x06;

  private final MemorySegment memory = Arena.ofAuto().allocate(FRAME_BYTES, 8);
  private final int fd;

  /** Receives the frames with {@code word} at {@code offset}. {@code device}: the link's index. */
  PacketSocket(int device, short etherType, int offset, int word) throws IOException {
    fd =
        Errno.check(
            Libc.socket(AF_PACKET, SOCK_RAW | Libc.SOCK_NONBLOCK | Libc.SOCK_CLOEXEC, 0),
            "cannot open a packet socket, which needs CAP_NET_RAW");
    try {
      filter(offset, word);
      ByteBuffer name = cleared(); // struct sockaddr_ll
      name.putShort((short) AF_PACKET).order(ByteOrder.BIG_ENDIAN).putShort(etherType);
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

  private void filter(int offset, int word) throws IOException {
    ByteBuffer program = cleared(); // struct sock_fprog, then the instructions
    program.putShort(0, (short) 4).putLong(8, memory.address() + 16).position(16);
    program.putShort(LOAD_WORD).putShort((short) 0).putInt(offset);
    program.putShort(JUMP_IF_EQUAL).put((byte) 0).put((byte) 1).putInt(word);
    program.putShort(RETURN).putShort((short) 0).putInt(FRAME_BYTES);
    program.putShort(RETURN).putShort((short) 0).putInt(0);
    Errno.check(
        Libc.setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, memory.address(), 16),
        "cannot filter a packet socket");
  }

  /** A frame that the kernel refuses is like one that the link loses: all are repeated. */
  void send(byte[] frame) {
    cleared().put(frame);
    Libc.send(fd, memory.address(), frame.length, 0);
  }

  /** The frames that have arrived since the last call. */
  List<byte[]> receive() {
    List<byte[]> frames = new ArrayList<>();
    while (frames.size() < MOST_FRAMES) {
      long length = Libc.recv(fd, memory.address(), FRAME_BYTES, 0);
      if (length < 0) {
        break;
      }
      frames.add(memory.asSlice(0, length).toArray(JAVA_BYTE));
    }
    return frames;
  }

  @Override
  public void close() {
    Libc.close(fd);
  }
}
