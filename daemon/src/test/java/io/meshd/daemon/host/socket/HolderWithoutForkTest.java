package io.meshd.daemon.host.socket;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The socket holder's scripts, run by a user who may start no further process. */
@Tag("root")
final class HolderWithoutForkTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void holderWaitsForNextDaemon(boolean lasting, @TempDir Path folder) throws Exception {
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxrwxrwx"));
    List<String> line =
        new ArrayList<>(List.of("setpriv", "--reuid=65534", "prlimit", "--nproc=0", "sh", "-c"));
    line.add(
        "echo '{\"Pid\":'$$, >file; exec 3</dev/null; "
            + (lasting ? SocketKeeper.LASTING_HOLDER_SCRIPT : SocketKeeper.HOLDER_SCRIPT));
    line.addAll(List.of("meshd-sockets", "ended", "followed", "file"));
    Process holder = new ProcessBuilder(line).directory(folder.toFile()).start();
    try {
      Path name = Path.of("/proc/" + holder.pid() + "/comm");
      await().until(() -> Files.readString(name).equals("sleep\n"));
      assertTrue(Files.size(folder.resolve("ended")) > 0);
    } finally {
      holder.destroyForcibly();
    }
  }
}
