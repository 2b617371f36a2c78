package io.meshd.daemon.cluster.control;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.watch.StateWatch;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Which secrets the nodes receive. */
final class NodePayloadsTest extends ManagerAndNodes {
  private static final String AT = "2026-01-01T00:00:00Z";

  @Test
  void nodeGetsAndKeepsOnlySecretsOfItsOwnTasks() throws Exception {
    NodeIdentity mine = manager.join("w1");
    NodeIdentity other = manager.join("w2");
    StateWatch first = watch(mine, "mine");
    StateWatch second = watch(other, "other");
    first.start();
    second.start();
    await().atMost(LIMIT).until(() -> first.connected() && second.connected());
    var _ =
        manager.must(
            new Command.CreatePayload(
                AT,
                "p1",
                PayloadKind.SECRET,
                "key",
                Map.of(),
                null,
                1,
                new PayloadPart("c2VjcmV0")));
    var _ =
        manager.must(
            new Command.CreateService(
                AT,
                "s1",
                Json.MAPPER.readValue(
                    """
                    {"Name": "web", "TaskTemplate": {"ContainerSpec": {"Image": "web:1", "Secrets":
                      [{"File": {"Name": "key"}, "SecretID": "p1", "SecretName": "key"}]}}}
                    """,
                    Services.ServiceSpec.class)));
    var _ =
        manager.must(
            new Command.CreateTasks(
                AT,
                "s1",
                List.of(new Command.NewTask("t1", 1, mine.nodeId(), TaskState.RUNNING, null))));
    long newest = manager.state().version();
    await().atMost(LIMIT).until(() -> first.state().version() >= newest);
    await().atMost(LIMIT).until(() -> second.state().version() >= newest);
    assertEquals(manager.state().payloads(), first.state().payloads());
    assertEquals(PayloadStore.EMPTY, second.state().payloads());

    first.close();
    assertEquals(first.state().payloads(), files("mine").load(diskKeys, mine.nodeId()).payloads());
    var _ = manager.must(new Command.RemoveTasks(AT, List.of("t1")));
    StateWatch again = watch(mine, "mine");
    again.start();
    await().atMost(LIMIT).until(() -> !again.state().tasks().containsKey("t1"));
    again.close();
    assertEquals(PayloadStore.EMPTY, again.state().payloads());
    assertEquals(PayloadStore.EMPTY, files("mine").load(diskKeys, mine.nodeId()).payloads());
  }
}
