package io.meshd.daemon.rest.logs;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.TaskState;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code service logs} of two tasks, one on this node and one on n2. */
@Tag("slow")
final class ServiceLogsTest extends ApiOnSocket {
  private static final String LOGS = "/services/web/logs?stdout=1&stderr=1";
  private static final Instant TIME = Instant.parse("2026-01-02T03:04:05.1Z");
  private @Nullable IOException refusal;

  /** Whether n2 has a version that knows no times. */
  private volatile String asked = "";

  /** Stands for n2 without power: connections stay open, and nothing comes. */
  private volatile @Nullable ServerSocket silent;

  @Override
  protected InputStream fromNode(NodeRecord node, String path, Duration limit) throws IOException {
    ServerSocket dead = silent;
    if (dead != null) {
      return new Socket(dead.getInetAddress(), dead.getLocalPort()).getInputStream();
    }
    if (refusal != null) {
      throw refusal;
    }
    asked = path;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    byte[] text = "there is".getBytes(StandardCharsets.UTF_8);

    Instant time = path.contains("times=true") ? TIME : null;
    LineFrames.write(log, new TaskLogs.Line(false, text, time, "tag=a%2Cb"));
    return new ByteArrayInputStream(log.toByteArray());
  }

  /** The stream and text of each frame. */
  private String frames(String target) throws IOException {
    RawHttpClient.Answer answer = call("GET", target, "");
    assertEquals("application/vnd.docker.multiplexed-stream", answer.headers().get("content-type"));
    return frames(answer.body());
  }

  private static String frames(byte[] stream) {
    ByteBuffer body = ByteBuffer.wrap(stream);
    StringBuilder text = new StringBuilder();
    while (body.hasRemaining()) {
      text.append(body.get()).append(' ');
      byte[] payload = new byte[body.position(body.position() + 3).getInt()];
      body.get(payload);
      text.append(new String(payload, StandardCharsets.UTF_8));
    }
    return text.toString();
  }

  private static String incomplete(String reason) {
    return "3 Error grabbing logs: rpc error: code = Unknown desc = warning: incomplete log stream."
        + " some logs could not be retrieved for the following reasons: "
        + reason
        + "\n";
  }

  @Test
  void terminalOutputHasNoFrames() throws IOException {
    tasks.run("task1", 1, "a", "b");
    refusal = new IOException(new ApiException(404, "no such task"));
    String spec =
        SERVICE
            .replace("\"Command\":[\"serve\"]", "\"Image\":\"web:1\",\"TTY\":true")
            .replace("\"Runtime\":\"process\"", "\"Runtime\":\"container\"");
    labelEngine(NodeRecord.DOCKER, "1.41");
    runService(spec);
    for (String target : new String[] {LOGS, "/tasks/task1/logs?stdout=1"}) {
      RawHttpClient.Answer answer = call("GET", target, "");
      assertEquals("application/vnd.docker.raw-stream", answer.headers().get("content-type"));
      assertEquals("a\nb\n", answer.text());
    }
  }

  @Test
  void linesHaveTimesAndDetails() throws IOException {
    runService(SERVICE);
    assertEquals("1 2026-01-02T03:04:05.100000000Z there is\n", frames(LOGS + "&timestamps=1"));
    String context =
        "com.docker.swarm.node.id=n2,com.docker.swarm.service.id=%s,com.docker.swarm.task.id=task2"
            .formatted(get("/services/web").path("ID").asText());
    assertEquals("1 " + context + ",tag=a%2Cb there is\n", frames(LOGS + "&details=1"));
    assertEquals(
        "1 2026-01-02T03:04:05.100000000Z " + context + ",tag=a%2Cb there is\n",
        frames("/tasks/task2/logs?stdout=1&timestamps=1&details=1"));
  }

  @Test
  void nodesSelectLinesByTime() throws IOException {
    runService(SERVICE);
    assertEquals("1 there is\n", frames(LOGS + "&since=1700000000.000000001&tail=5"));
    assertEquals(
        "/mesh/v1/local/tasks/task2/logs"
            + "?tail=5&follow=false&times=false&details=false&since=1700000000.000000001",
        asked);
    var _ = frames(LOGS + "&since=0&until=2026-01-02T00:00:00Z");
    assertTrue(asked.endsWith("&details=false&until=1767312000.000000000"), asked);
    assertRefused(
        400,
        "invalid since 'yesterday': expected a duration such as 24h, or a timestamp",
        "GET",
        LOGS + "&since=yesterday",
        "");
  }

  @Test
  void followingEndsAtGivenTime() throws IOException {
    runService(SERVICE);
    assertEquals("1 there is\n", frames(LOGS + "&follow=1&until=1700000000"));
  }

  @Test
  void processContainerHasTimesAndNoDetails() throws IOException {
    tasks.run("task1", 1, "here");
    String logs = "/containers/task1/logs?stdout=1";
    assertEquals("1 1970-01-01T00:00:00.000000000Z here\n", frames(logs + "&timestamps=1"));
    assertEquals("1  here\n", frames(logs + "&details=1"));
  }

  @Test
  void reportsNodeThatIsDown() throws IOException {
    tasks.run("task1", 1, "here");
    runService(SERVICE);
    machine.done(
        new Command.SetNodeStatus(TestCluster.AT, "n2", NodeRecord.NodeState.DOWN, "gone"));
    assertEquals("1 here\n" + incomplete("node host2 is not available"), frames(LOGS));
    for (String log :
        List.of("/tasks/task2/logs?stdout=1", "/tasks/task2/logs?stdout=1&follow=1")) {
      assertEquals(incomplete("node host2 is not available"), frames(log));
    }
  }

  @Test
  void followedServiceGoesOnWithoutNodeThatDies() throws IOException {
    runService(SERVICE);
    try (ServerSocket dead = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        RawHttpClient client = RawHttpClient.connect(socket)) {
      silent = dead;
      tasks.run("task1", 1, "here");
      client.send("GET " + LOGS + "&follow=1 HTTP/1.1\r\nHost: x\r\n\r\n");
      assertEquals(200, client.readHead().status());
      assertEquals("1 here\n", frames(client.chunk()));
      try (Socket connection = dead.accept()) {
        machine.status(2, NodeRecord.NodeState.DOWN);
        assertEquals(
            "2 warning: incomplete log stream: node host2 is not available, its logs will resume"
                + " when it is back\n",
            frames(client.chunk()));
        assertEquals(-1, connection.getInputStream().read());
      }
      silent = null;
      machine.status(2, NodeRecord.NodeState.READY);
      assertEquals("1 there is\n", frames(client.chunk()));
      machine.done(new Command.RemoveService(TestCluster.AT, machine.service("web").id()));
      assertEquals(0, client.chunk().length);
    }
  }

  @Test
  void stalledClientGetsNewTasksOnlyAfterReadingRemovedOnes() throws IOException {
    tasks.run("task1", 1, Collections.nCopies(1000, "x".repeat(10_000)).toArray(String[]::new));
    tasks.run("task3", 1, "later");
    String service = runService(SERVICE);
    try (RawHttpClient client = RawHttpClient.connect(socket)) {
      client.send("GET " + LOGS + "&follow=1 HTTP/1.1\r\nHost: x\r\n\r\n");
      assertEquals(200, client.readHead().status());
      await()
          .until(
              () ->
                  tasks.readers.getOrDefault("task1", Thread.currentThread()).getState()
                      != Thread.State.RUNNABLE);
      machine.report(TaskState.FAILED, "task1");
      machine.done(new Command.RemoveTasks(TestCluster.AT, List.of("task1")));
      machine.done(
          new Command.CreateTasks(
              TestCluster.AT,
              service,
              List.of(new Command.NewTask("task3", 1, "n1", TaskState.RUNNING, null))));
      machine.report(TaskState.RUNNING, "task3");
      await().during(Duration.ofSeconds(3)).until(() -> !tasks.readers.containsKey("task3"));
      StringBuilder read = new StringBuilder();
      while (read.indexOf("later") < 0) {
        read.append(new String(client.chunk(), StandardCharsets.UTF_8).replace("x", ""));
      }
      assertTrue(read.indexOf("reads too slowly") >= 0);
      machine.done(new Command.RemoveService(TestCluster.AT, service));
      while (client.chunk().length > 0) {}
    }
  }

  /** Without its end, the client would wait for ever. */
  @Test
  void followedTaskEndsWhenItsNodeDies() throws IOException {
    runService(SERVICE);
    try (ServerSocket dead = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        RawHttpClient client = RawHttpClient.connect(socket)) {
      silent = dead;
      client.send("GET /tasks/task2/logs?stdout=1&follow=1 HTTP/1.1\r\nHost: x\r\n\r\n");
      assertEquals(200, client.readHead().status());
      machine.status(2, NodeRecord.NodeState.DOWN);
      assertEquals(incomplete("node host2 is not available"), frames(client.chunk()));
    }
  }

  @Test
  void reportsNodeThatDoesNotAnswer() throws IOException {
    tasks.run("task1", 1, "here");
    runService(SERVICE);
    refusal = new IOException("node n2 does not respond: timed out");
    assertEquals("1 here\n" + incomplete("node n2 does not respond: timed out"), frames(LOGS));
  }

  /** The log of a task that was replaced long ago is deleted. */
  @Test
  void doesNotReportDeletedLogAsMissing() throws IOException {
    tasks.run("task1", 1, "here");
    runService(SERVICE);
    refusal = new IOException(new ApiException(404, "no such task"));
    assertEquals("1 here\n", frames(LOGS));
  }
}
