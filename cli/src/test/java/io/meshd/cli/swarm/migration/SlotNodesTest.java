package io.meshd.cli.swarm.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SlotNodesTest {
  private final ObjectNode root = Json.MAPPER.createObjectNode();
  private final ObjectNode service = root.putArray("Services").addObject().put("ID", "s");
  private final ObjectNode spec = service.putObject("Spec").put("Name", "db");

  /**
   * @param tasks each as SLOT:NODE:DESIRED:STATE, the oldest first; null for a file without tasks
   */
  private SlotNodes slots(String source, int replicas, @Nullable String tasks) {
    for (String name : List.of("a", "b", "c")) {
      ObjectNode node = root.withArray("/Nodes").addObject().put("ID", "id-" + name);
      node.withObject("/Description").put("Hostname", name);
      node.withObject("/Spec/Labels").put("disk", name);
    }
    spec.withObject("/Mode/Replicated").put("Replicas", replicas);
    spec.withArray("/TaskTemplate/ContainerSpec/Mounts")
        .addObject()
        .put("Type", source.startsWith("/") ? "bind" : "volume")
        .put("Source", source);
    int second = 10;
    for (String text : tasks == null ? new String[0] : tasks.split(" ", -1)) {
      String[] part = text.split(":", -1);
      ObjectNode task = root.withArray("/Tasks").addObject().put("ServiceID", "s");
      task.put("Slot", Integer.parseInt(part[0])).put("NodeID", "id-" + part[1]);
      task.put("DesiredState", part[2]);
      ObjectNode status = task.putObject("Status").put("State", part[3]);
      status.put("Timestamp", "2026-01-01T00:00:%dZ".formatted(second++));
      status.putObject("ContainerStatus").put("ContainerID", part[3].equals("rejected") ? "" : "c");
    }
    return new SlotNodes(service, spec, ImportFile.of(root));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          rows             | 1 | 1:b:running:running                          | {1=b}
          /srv/db          | 1 | 1:b:running:running                          | {1=b}
          rows             | 1 | 1:b:running:running 1:a:shutdown:shutdown    | {1=b}
          rows             | 1 | 1:a:shutdown:failed 1:b:shutdown:failed      | {1=b}
          rows             | 1 | 1:a:shutdown:failed 1:b:ready:ready          | {1=a}
          rows             | 1 | 1:a:shutdown:shutdown 1:b:shutdown:rejected  | {1=a}
          rows             | 1 | 3:c:running:running                          | {1=c}
          rows             | 1 | 1:a:shutdown:complete 2:b:running:running    | {1=b, 2=a}
          r{{.Task.Slot}}  | 2 | 1:a:running:running 3:c:running:running      | {1=a, 3=c}
          r{{.Task.Slot}}  | 1 | 1:a:remove:shutdown 2:b:running:running      | {2=b}
          r{{.Task.Slot}}  | 1 | 1:a:running:running 2:b:remove:shutdown      | {1=a, 2=b}
          rows             | 1 | 1:removed:shutdown:orphaned                  | {1=(unknown)}
          rows             | 0 |                                              | {1=(unknown)}
          r{{.Task.Slot}}  | 2 |                                              | {1=(unknown), 2=(unknown)}
          /srv/shared      | 2 | 1:a:running:running 2:b:running:running      | {}
          /run/docker.sock | 1 | 1:a:running:running                          | {}
          r{{.Task.ID}}    | 1 | 1:a:running:running                          | {}
          """)
  void slotGetsTheNodeWhereItRanLast(String source, int replicas, String tasks, String expected) {
    assertEquals(expected, slots(source, replicas, tasks).hostnames.toString());
  }

  @Test
  void constraintNamesTheNodeOfASlotWithoutTasks() {
    spec.withArray("/TaskTemplate/Placement/Constraints").add("node.labels.disk == c");
    assertEquals(Map.of(1L, "c"), slots("rows", 0, null).hostnames);
  }

  @Test
  void notesSayWhatStaysAndWhatWaits() {
    SlotNodes slots =
        slots("r{{.Task.Slot}}", 3, "1:c:shutdown:failed 1:a:running:running 2:b:running:running");
    ClusterObjects here = new ClusterObjects(root, List.of(root.at("/Nodes/0")), Map.of());
    assertEquals(
        List.of(
            "db.3 waits because the node with its data is not known; to start it with what a node has: meshctl service move --no-copy db.3 NODE",
            "keeps db.1 on a with its data",
            "db.2 waits because b, which has its data, has not joined; to start it with what a node has: meshctl service move --no-copy db.2 NODE",
            "earlier tasks may have left other data on c"),
        slots.notes(here));
  }
}
