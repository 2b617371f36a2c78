package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Where the slots of a saved Docker Swarm start. Its node host9 has not joined. */
class ImportedSlotsTest extends MeshctlOnSimulation {
  @TempDir Path directory;

  /** {@code running}: SLOT:HOSTNAME for each task. */
  private MeshctlResult importService(String mount, int replicas, String... running)
      throws IOException {
    String node =
        "{'ID': '%1$s', 'Description': {'Hostname': '%1$s'}, 'Spec': {'Availability': 'active'}}";
    String saved =
        """
        {'Format': 1, 'Swarm': {}, 'Nodes': [%s], 'Tasks': [%s], 'Services': [{'ID': 's', 'Spec': {
          'Name': 'db', 'Mode': {'Replicated': {'Replicas': %d}}, 'TaskTemplate': {'ContainerSpec':
            {'Image': 'app', 'Mounts': [{'Type': 'volume', 'Target': '/d', %s}]}}}}]}
        """
            .formatted(
                Stream.of("host1", "host2", "host3", "host9")
                    .map(node::formatted)
                    .collect(Collectors.joining(",")),
                Stream.of(running).map(ImportedSlotsTest::task).collect(Collectors.joining(",")),
                replicas,
                mount);
    Path file = Files.writeString(directory.resolve("swarm.json"), saved.replace('\'', '"'));
    MeshctlResult result = run("swarm import " + file);
    pass(600);
    return result;
  }

  private static String task(String slotAndNode) {
    String[] part = slotAndNode.split(":", 2);
    return "{'ServiceID': 's', 'Slot': %s, 'NodeID': '%s', 'DesiredState': 'running', 'Status': {'State': 'running'}}"
        .formatted(part[0], part[1]);
  }

  private List<String> tasks() {
    return meshctl("service ps db --format {{.Name}}@{{.Node}}").lines().sorted().toList();
  }

  @Test
  void slotsKeepTheirNumbersAndNodes() throws IOException {
    importService("'Source': 'rows{{.Task.Slot}}'", 3, "1:host3", "3:host3", "4:host9")
        .assertPrints("keeps db.1, db.3 on host3", "db.4 waits because host9");
    assertEquals(List.of("db.1@host3", "db.3@host3", "db.4@"), tasks());
  }

  @Test
  void slotThatSwarmHasForgottenWaitsWhenItIsScaledUp() throws IOException {
    importService("'Source': 'rows'", 0).assertPrints("service move --no-copy db.1 NODE");
    meshctl("service scale -d db=1");
    pass(600);
    assertEquals(List.of("db.1@"), tasks());
  }

  @Test
  void readerStartsOnItsNode() throws IOException {
    importService("'Source': 'rows', 'ReadOnly': true", 2, "1:host3", "2:host3").orFail();
    assertEquals(List.of("db.1@host3", "db.2@host3"), tasks());
  }

  @Test
  void replicasThatShareAVolumeDoNotWait() throws IOException {
    importService("'Source': 'rows'", 2, "1:host3", "2:host9")
        .assertPrints("db.2 may start with an empty volume");
    assertEquals("db.1@host3", tasks().getFirst());
    assertEquals("2/2", meshctl("service ls --format {{.Replicas}}").strip());
  }
}
