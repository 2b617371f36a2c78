package io.meshd.daemon.host.socket;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.netty.channel.ChannelOption;
import io.netty.channel.unix.IntegerUnixChannelOption;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/**
 * Keeps the TCP segments between daemons small, so that their connections do not stall on a path
 * that drops large packets without ICMP. The limit is set on the listener: its connections inherit
 * it and announce it in the handshake, so it holds in both directions and for every client.
 */
public final class SmallSegments {
  /** The MSS that every IPv4 path must deliver (RFC 9293, 3.7.1). */
  public static final int MSS = 536;

  private static final int IPPROTO_TCP = 6;
  private static final int TCP_MAXSEG = 2;

  /** The option for a listener of Netty's epoll transport; its value is {@link #MSS}. */
  public static final ChannelOption<Integer> OPTION =
      new IntegerUnixChannelOption("TCP_MAXSEG", IPPROTO_TCP, TCP_MAXSEG);

  private SmallSegments() {}

  /** Sets the limit on this process's listener of the JDK, which has no such option. */
  public static void setOnListener(int port) throws IOException {
    List<String> links =
        SocketTable.ofThisThread().servers("tcp").stream()
            .filter(socket -> socket.port() == port)
            .map(socket -> "socket:[" + socket.inode() + "]")
            .toList();
    try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
      for (Path descriptor : descriptors) {
        if (links.contains(target(descriptor))) {
          int fd = Integer.parseInt(String.valueOf(descriptor.getFileName()));
          Errno.check(Libc.setsockopt(fd, IPPROTO_TCP, TCP_MAXSEG, MSS), "cannot set TCP_MAXSEG");
          return;
        }
      }
    }
    throw new IOException("this process does not listen on port " + port);
  }

  private static String target(Path descriptor) throws IOException {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (NoSuchFileException _) {
      return ""; // closed meanwhile
    }
  }
}
