package io.meshd.daemon.http;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file of a unix socket. The socket is bound under a temporary name, given its mode and then
 * renamed, so that it is never visible with a wider mode. Replaces a file that no process serves.
 */
final class UnixSocketFile {

  /** The group whose members may use the socket besides root, where it exists. */
  static final String GROUP = "meshd";

  /** sun_path of unix(7), without its final zero. */
  private static final int MAX_PATH_BYTES = 107;

  private static final Logger LOG = LoggerFactory.getLogger(UnixSocketFile.class);

  private final Path path;
  private final String groupName;
  private @Nullable Object key;

  /** A group of this machine. */
  record Group(String name, int gid) {}

  UnixSocketFile(Path path, String groupName) {
    this.path = path.toAbsolutePath();
    this.groupName = groupName;
  }

  Path path() {
    return path;
  }

  @Override
  public String toString() {
    return path.toString();
  }

  /** The temporary path to bind. */
  Path bindPath() {
    String name = String.valueOf(path.getFileName());
    Path hidden = path.resolveSibling("." + name + "." + ProcessHandle.current().pid());
    // A name that is no longer than the real one fits wherever that does.
    return hidden.toString().getBytes(StandardCharsets.UTF_8).length <= MAX_PATH_BYTES
        ? hidden
        : path.resolveSibling((name.startsWith("~") ? "_" : "~") + name.substring(1));
  }

  /**
   * Removes the file of a socket that no process serves.
   *
   * @throws IOException with a complete sentence when another process serves it, or it is no socket
   */
  void prepare() throws IOException {
    Path folder = Objects.requireNonNull(path.getParent());
    Files.createDirectories(folder);
    Files.deleteIfExists(bindPath());
    // dockerd creates an empty directory in place of a missing socket that a container mounts.
    if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)
        || (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS) && path.toFile().delete())) {
      return;
    }
    // S_IFSOCK of stat(2): only a socket may be deleted.
    int mode = (int) Files.getAttribute(path, "unix:mode", LinkOption.NOFOLLOW_LINKS);
    if ((mode & 0170000) != 0140000) {
      throw new IOException(path + " exists and is not a socket");
    }
    if (served()) {
      throw new IOException("another process is already listening on " + path);
    }
  }

  private boolean served() {
    try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      return probe.connect(UnixDomainSocketAddress.of(path));
    } catch (IOException _) {
      return false;
    }
  }

  /**
   * Restricts the socket, once {@link #bindPath} is bound, to root and, where it exists, the group.
   *
   * @return the group, or null where it does not exist or cannot own the file
   */
  @Nullable Group restrict() throws IOException {
    Files.setPosixFilePermissions(bindPath(), PosixFilePermissions.fromString("rw-------"));
    GroupPrincipal principal;
    try {
      principal =
          bindPath()
              .getFileSystem()
              .getUserPrincipalLookupService()
              .lookupPrincipalByGroupName(groupName);
    } catch (UserPrincipalNotFoundException _) {
      return null;
    }
    try {
      Files.getFileAttributeView(bindPath(), PosixFileAttributeView.class).setGroup(principal);
    } catch (IOException e) {
      // For example in a user namespace, where the machine's groups do not exist.
      LOG.warn(
          "only root can use {}: cannot change its group to {}: {}",
          path,
          groupName,
          e.getMessage());
      return null;
    }
    Files.setPosixFilePermissions(bindPath(), PosixFilePermissions.fromString("rw-rw----"));
    return new Group(groupName, (int) Files.getAttribute(bindPath(), "unix:gid"));
  }

  /** The group that may use the published socket, or null where only root may. */
  @Nullable Group group() throws IOException {
    PosixFileAttributes file = Files.readAttributes(path, PosixFileAttributes.class);
    return file.permissions().contains(PosixFilePermission.GROUP_WRITE)
        ? new Group(file.group().getName(), (int) Files.getAttribute(path, "unix:gid"))
        : null;
  }

  /** Gives the socket its real name. To be called after {@link #restrict}. */
  void publish() throws IOException {
    Files.move(bindPath(), path, StandardCopyOption.ATOMIC_MOVE);
    key = Files.readAttributes(path, java.nio.file.attribute.BasicFileAttributes.class).fileKey();
  }

  /** Deletes the file if it is still the published one. */
  void remove() throws IOException {
    Files.deleteIfExists(bindPath());
    if (key != null
        && Files.exists(path, LinkOption.NOFOLLOW_LINKS)
        && key.equals(
            Files.readAttributes(path, java.nio.file.attribute.BasicFileAttributes.class)
                .fileKey())) {
      Files.delete(path);
    }
  }
}
