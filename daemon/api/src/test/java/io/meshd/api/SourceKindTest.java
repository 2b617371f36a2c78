package io.meshd.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourceKindTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # type | source              | driver | options                        | kind      | data
          volume | rows                |        |                                | VOLUME    | true
          volume | rows-{{.Task.Slot}} | local  |                                | VOLUME    | true
          volume | rows-{{.Task.ID}}   |        |                                | NO_DATA   | false
          volume |                     |        |                                | NO_DATA   | false
          volume | rows                | san    |                                | PLUGIN    | true
          volume | rows                | local  | type=nfs device=:/a            | SHARED    | true
          volume | rows                | local  | type=tmpfs device=tmpfs        | NO_DATA   | false
          volume | rows                | local  | type=xfs device=/dev/sdb       | DIRECTORY | true
          volume | rows                | local  | type=none o=rw,bind device=/db | DIRECTORY | true
          bind   | /srv/db             |        |                                | DIRECTORY | true
          bind   | /etc/app.db         |        |                                | DIRECTORY | true
          bind   | /etc/localtime      |        |                                | DIRECTORY | false
          bind   | /usr/bin/docker     |        |                                | DIRECTORY | false
          bind   | /run/docker.sock    |        |                                | NO_DATA   | false
          tmpfs  |                     |        |                                | NO_DATA   | false
          image  | busybox             |        |                                | NO_DATA   | false
          """)
  void classifiesAMountByItsSpec(
      String type,
      @Nullable String source,
      @Nullable String driver,
      @Nullable String options,
      SourceKind kind,
      boolean data) {
    Map<String, String> values = new HashMap<>();
    for (String option : options == null ? new String[0] : options.split(" ", -1)) {
      values.put(option.split("=", 2)[0], option.split("=", 2)[1]);
    }
    Containers.VolumeOptions volume =
        driver == null
            ? null
            : new Containers.VolumeOptions(
                null, null, null, new Containers.LogDriver(driver, values));
    Containers.Mount writable =
        new Containers.Mount(type, source, "/d", null, null, null, volume, null);
    Containers.Mount readOnly =
        new Containers.Mount(type, source, "/d", true, null, null, volume, null);

    assertEquals(kind, SourceKind.of(writable));
    assertEquals(data, SourceKind.writesData(writable));
    assertFalse(SourceKind.writesData(readOnly));
  }

  @ParameterizedTest
  @CsvSource({
    "., ext4, DIRECTORY",
    "missing, ext4, DIRECTORY",
    "., fuse.glusterfs, SHARED",
    "file, ext4, FILE",
    "link, ext4, FILE",
    "file, nfs4, SHARED",
    "file, tmpfs, NO_DATA",
    "socket, ext4, NO_DATA",
    "/dev/null, ext4, NO_DATA",
    "/etc/passwd, ext4, NO_DATA",
    "/usr/bin/env, ext4, NO_DATA"
  })
  void classifiesAPathByItsTypeAndFileSystem(
      String name, String fileSystem, SourceKind kind, @TempDir Path directory) throws IOException {
    Files.createSymbolicLink(
        directory.resolve("link"), Files.createFile(directory.resolve("file")));
    try (ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      socket.bind(UnixDomainSocketAddress.of(directory.resolve("socket")));
      assertEquals(
          kind, SourceKind.ofPath(directory.resolve(name), SourceKind.ofFileSystem(fileSystem)));
    }
  }
}
