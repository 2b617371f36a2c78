package io.meshd.daemon.host.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.SourceKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PathKindsTest {
  private static final MountTable MOUNTS =
      MountTable.parse(
          """
          20 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw
          21 20 0:21 / /proc rw - proc proc rw
          22 21 0:22 / /proc/sys/fs/binfmt_misc rw - autofs systemd-1 rw
          23 20 0:23 / /run rw - tmpfs tmpfs rw
          24 23 0:4 net:[4026532001] /run/netns/a rw - nsfs nsfs rw
          30 20 0:30 / /mnt/auto rw - autofs systemd-1 rw
          31 30 0:31 / /mnt/auto rw - nfs4 server:/a rw
          32 20 0:32 / /mnt/idle rw - autofs systemd-1 rw
          33 20 0:33 / /mnt/my\\040files rw - fuse.glusterfs server:/b rw
          34 20 0:34 / /mnt/pool rw - fuse.mergerfs a:b rw
          35 20 0:35 / /mnt/host rw - virtiofs host rw
          40 20 0:40 / /srv/nfs rw - nfs server:/c rw
          41 40 8:2 / /srv/nfs/cache rw - xfs /dev/sda2 rw
          50 20 0:50 / /covered/nfs rw - nfs server:/d rw
          51 20 8:3 / /covered rw - xfs /dev/sda3 rw
          60 20 8:4 / /top/disk rw - xfs /dev/sda4 rw
          61 20 0:61 / /top rw - cifs //server/e rw
          """);

  @ParameterizedTest
  @CsvSource({
    "/var/lib/db, true, DIRECTORY",
    "/mnt, true, DIRECTORY",
    "/proc, true, NO_DATA",
    "/run, true, NO_DATA",
    "/runner, true, DIRECTORY",
    "/mnt/auto/db, true, SHARED",
    "/mnt/idle, true, DIRECTORY",
    "/mnt/my files/db, true, SHARED",
    "/mnt/pool, true, DIRECTORY",
    "/mnt/host, true, DIRECTORY",
    "/srv/nfs, true, DIRECTORY",
    "/srv/nfs, false, SHARED",
    "/srv/nfs/db, true, SHARED",
    "/covered/nfs/db, true, DIRECTORY",
    "/top, true, SHARED",
    "/top/disk, true, SHARED"
  })
  void pathHasTheKindOfTheMountsThatItShows(String path, boolean recursive, SourceKind kind) {
    assertEquals(kind, PathKinds.in(MOUNTS, path, recursive));
  }

  @Test
  void rootFileSystemFromTheNetworkIsLocal() {
    MountTable diskless = MountTable.parse("1 1 0:20 / / rw - nfs server:/n1 rw\n");
    assertEquals(SourceKind.DIRECTORY, PathKinds.in(diskless, "/srv/db", true));
  }

  @Test
  void followsLinksAndJudgesANewDirectoryByItsParent(@TempDir Path directory) throws IOException {
    PathKinds kinds = new PathKinds(TimedFileCalls.LIMIT);
    Path link = Files.createSymbolicLink(directory.resolve("link"), Path.of("/proc/sys/kernel"));
    Path loop = Files.createSymbolicLink(directory.resolve("loop"), Path.of("loop"));
    assertEquals(SourceKind.NO_DATA, kinds.of(link + "/new/deeper", true));
    assertEquals(SourceKind.NO_DATA, kinds.of(link + "/hostname", true));
    assertEquals(SourceKind.NO_DATA, kinds.of("/etc/passwd", true));
    assertEquals(SourceKind.FILE, kinds.of("pom.xml", true));
    assertEquals(1, PathKinds.mountDepth(Path.of("/proc/self/fd")));
    assertEquals(SourceKind.DIRECTORY, kinds.of(loop.toString(), true));
    assertEquals(SourceKind.DIRECTORY, kinds.of("/no\0path", true));
  }
}
