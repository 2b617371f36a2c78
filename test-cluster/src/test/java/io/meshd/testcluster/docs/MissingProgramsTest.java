package io.meshd.testcluster.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The scripts get missing programs with the real apt, from a repository of this test. */
class MissingProgramsTest {
  /**
   * A machine with docker-ce, and a server whose package conflicts with it, needs another package,
   * and would start at its installation. apt, dpkg and the cache are confined to the directory.
   */
  private static final String MACHINE =
      """
      mkdir -p repo lists/partial cache/archives/partial root/var/lib/dpkg /var/cache/meshd-test-cluster
      mount -t tmpfs cache /var/cache/meshd-test-cluster
      control() { printf 'Package: %s\\nVersion: 1\\nArchitecture: all\\nMaintainer: none\\nDescription: test\\n%b' "$@"; }
      package() {
        mkdir -p $1/DEBIAN $1/bin
        control $1 "$3" >$1/DEBIAN/control
        printf '#!/bin/sh\\n%s\\n' "$2" >$1/bin/$1
        printf '#!/bin/sh\\ntouch %s/started\\n' "$PWD" >$1/DEBIAN/postinst
        chmod -R 755 $1
        dpkg-deb -b $1 repo/$1.deb >/dev/null
        control $1 "$3Filename: $1.deb\\nSize: $(stat -c %s repo/$1.deb)\\nSHA256: $(sha256sum <repo/$1.deb | cut -c-64)\\n\\n" >>repo/Packages
      }
      package sample-library 'echo served' ''
      package sample-server sample-library 'Depends: sample-library\\nConflicts: docker-ce\\n'
      package sample-client 'echo asked' ''
      control docker-ce 'Status: install ok installed\\n\\n' | tee before >root/var/lib/dpkg/status
      echo "deb [trusted=yes] copy:$PWD/repo ./" >sources.list
      export APT_CONFIG=$PWD/apt.conf
      cat >apt.conf <<END
      Dir::Etc "$PWD"; Dir::Cache "$PWD/cache"; Dir::Log "$PWD"; Dir::State "$PWD"; APT::Sandbox::User "root";
      Dir::State::status "$PWD/root/var/lib/dpkg/status"; DPkg::Options { "--root=$PWD/root"; };
      END
      """;

  @TempDir Path directory;

  private CommandResult run(String script, String call) throws IOException {
    Files.writeString(
        directory.resolve("script"),
        "set -euo pipefail; . '%s/lib.sh'; %s".formatted(Cluster.folder(), script));
    return Cluster.runToEnd(
        new ProcessBuilder("unshare", "--mount", "bash", "-ec", MACHINE + call)
            .directory(directory.toFile()));
  }

  @Test
  void missingProgramsRunWithoutInstallingOrRemovingAnyPackage() throws IOException {
    CommandResult result =
        run(
            "need_programs sh sample-server; need_programs sample-client;"
                + " echo \"$(sample-server) $(sample-client) $1\"",
            "bash script 'two  words'; rm -r repo; bash script offline; ! command -v sample-server");

    assertEquals("served asked two  words\nserved asked offline", result.orFail());
    assertEquals(
        Files.readString(directory.resolve("before")),
        Files.readString(directory.resolve("root/var/lib/dpkg/status")));
    assertFalse(Files.exists(directory.resolve("started")));
  }

  @Test
  void withoutAptPresentProgramsSufficeAndMissingOnesAreNamed() throws IOException {
    CommandResult result =
        run(
            "PATH=$PWD/only; need_programs basename; echo found;"
                + " need_programs sample-server basename sample-client",
            "mkdir only; ln -s $(command -v basename unshare mount) only; bash script");

    assertEquals("found", result.out());
    assertEquals(1, result.exitCode());
    assertTrue(result.err().contains("missing: sample-server sample-client."), result.err());
  }
}
