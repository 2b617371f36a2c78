package io.meshd.daemon.http;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.meshd.api.FixedText;
import io.meshd.dataplane.sys.Libc;
import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.unix.PeerCredentials;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Decides who may use the unix socket: root, and processes in the socket's group, by their group ID
 * or one of their supplementary groups as the kernel knew them when they connected (unix(7):
 * SO_PEERCRED, SO_PEERGROUPS). The file's mode says the same; this check also holds when somebody
 * has changed the mode, or a process ignores modes (CAP_DAC_OVERRIDE).
 */
final class SocketUsers {
  private static final int SOL_SOCKET = 1;
  private static final int SO_PEERGROUPS = 59;

  /** Most supplementary groups that are read; a process with more is treated as having none. */
  private static final int MAX_GROUPS = 4096;

  private final Path path;
  private final UnixSocketFile.@Nullable Group group;
  private final LongAdder refused;

  /**
   * @param path of the socket, for the message of a refusal
   * @param group that may use the socket besides root, or null
   * @param refused counts refused connections
   */
  SocketUsers(Path path, UnixSocketFile.@Nullable Group group, LongAdder refused) {
    this.path = path;
    this.group = group;
    this.refused = refused;
  }

  /** The refusal of a connection in Docker's words, or null when its user may use the socket. */
  RequestReader.@Nullable Malformed refusal(Channel channel) {
    int uid = -1;
    try {
      EpollDomainSocketChannel local = (EpollDomainSocketChannel) channel;
      PeerCredentials peer = local.peerCredentials();
      uid = peer.uid();
      if (uid == 0 || (group != null && inGroup(local, peer, group.gid()))) {
        return null;
      }
    } catch (IOException _) {
      // Without credentials the peer is refused.
    }
    refused.increment();
    return new RequestReader.Malformed(
        403,
        FixedText.SOCKET_DENIED.text(
            "unix://%s: %s is %s"
                .formatted(
                    path,
                    uid < 0 ? "an unknown user" : "uid " + uid,
                    group == null
                        ? "not root, and there was no group "
                            + UnixSocketFile.GROUP
                            + " when meshd started"
                        : "neither root nor in the group " + group.name())));
  }

  private static boolean inGroup(EpollDomainSocketChannel channel, PeerCredentials peer, int gid) {
    for (int primary : peer.gids()) {
      if (primary == gid) {
        return true;
      }
    }
    try (Arena arena = Arena.ofConfined()) {
      // Netty's raw option hides the length, and its padding of zeros would read as root's group.
      MemorySegment groups = arena.allocate(JAVA_INT, MAX_GROUPS);
      MemorySegment length = arena.allocateFrom(JAVA_INT, MAX_GROUPS * Integer.BYTES);
      int fd = channel.fd().intValue();
      return Libc.getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups.address(), length.address()) >= 0
          && Arrays.stream(groups.asSlice(0, length.get(JAVA_INT, 0)).toArray(JAVA_INT))
              .anyMatch(one -> one == gid);
    }
  }
}
