package io.meshd.dataplane.loop;

import io.meshd.dataplane.TapAttachment;
import io.meshd.dataplane.tap.TapDevice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;

/**
 * A TAP and the request that attached it.
 *
 * @param namespace identity of the network namespace, whose path may later lead to another one
 */
record AttachedTap(
    TapAttachment attachment, String namespace, int slot, TapDevice device, TapReaders readers) {

  /** Whether this TAP exists and is what the request asks for. */
  boolean serves(TapAttachment asked) {
    return attachment.equals(asked) && namespaceIsThere() && device.exists();
  }

  void close() {
    readers.close();
    device.close();
  }

  /** The folder of the namespace's file. */
  Path folder() {
    return Objects.requireNonNull(attachment.netns().toAbsolutePath().getParent());
  }

  /** The same device after others moved or renamed it. */
  AttachedTap movedTo(TapAttachment asked, String other) {
    return new AttachedTap(asked, other, slot, device, readers);
  }

  /** Whether the namespace file is still the one the TAP was made in. */
  boolean namespaceIsThere() {
    try {
      return namespace.equals(namespaceOf(attachment.netns()));
    } catch (IOException e) {
      return false;
    }
  }

  /** Device and inode of the namespace file. */
  static String namespaceOf(Path netns) throws IOException {
    try {
      return String.valueOf(Files.readAttributes(netns, BasicFileAttributes.class).fileKey());
    } catch (NoSuchFileException e) {
      throw new IOException("no network namespace " + netns, e);
    }
  }
}
