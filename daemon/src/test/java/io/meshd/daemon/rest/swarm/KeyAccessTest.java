package io.meshd.daemon.rest.swarm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.http.SocketScope;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.rest.RestApi;
import io.meshd.daemon.rest.TestSwarm;
import io.meshd.daemon.rest.system.HostFacts;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.util.OptionalInt;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Who gets the routes that give out more keys and secrets than Docker's API does. */
@Tag("root")
final class KeyAccessTest extends ApiOnSocket {
  @Test
  void tasksGetNeitherBackupsNorGossipKeys() throws IOException {
    Path mounted = folder.resolve("docker.sock");
    var _ = server.openLasting(mounted, "root", OptionalInt.empty(), SocketScope.TASK);
    for (String target :
        new String[] {
          Paths.BACKUP, "/v1.47" + Paths.BACKUP + "?locked=true", "/mesh/v1/gossip/keys"
        }) {
      assertEquals(200, call("GET", target, "").status(), target);
      assertEquals(403, RawHttpClient.call(mounted, "GET", target, "").status(), target);
    }
    assertEquals(403, RawHttpClient.call(mounted, "POST", Paths.RESTORE, "x").status());
    assertEquals(200, RawHttpClient.call(mounted, "GET", "/swarm", "").status());
  }

  @Test
  void withAutolockOnlyRootGetsUnlockedBackup() throws Exception {
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    server.close();
    server = new ApiServer(RestApi.serverSettings(HostFacts.read("0.1.0", Sysctls.hostname())));
    ClusterAccess cluster =
        new ClusterAccess(
            TestSwarm.leader(machine),
            _ -> {},
            (_, _, _) -> fail("no node is asked"),
            Clock.systemUTC());
    new SwarmRoutes(cluster, Ids.random()).addTo(server.routes());
    server.openUnix(socket, "audio"); // a group that every Debian has
    assertEquals("200", statusForGroupMember(Paths.BACKUP));
    machine.done(new Command.SetUnlockKey(TestCluster.AT, "key"));
    assertEquals("403", statusForGroupMember(Paths.BACKUP));
    assertEquals("200", statusForGroupMember(Paths.BACKUP + "?locked=true"));
    assertEquals(200, call("GET", Paths.BACKUP, "").status());
  }

  private String statusForGroupMember(String target) throws IOException {
    String command =
        "setpriv --reuid=65534 --regid=audio --clear-groups curl -s -m 60 -o /dev/null"
            + " -w %%{http_code} --unix-socket %s http://meshd%s".formatted(socket, target);
    Process curl = new ProcessBuilder(command.split(" ")).redirectErrorStream(true).start();
    return new String(curl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }
}
