package io.meshd.daemon.observe.traffic;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Paths;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.rest.RestApi;
import io.meshd.daemon.rest.TestSwarm;
import io.meshd.daemon.rest.system.HostFacts;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the leader of two nodes answers. */
@Tag("root")
class TrafficRoutesTest {
  @TempDir private Path folder;
  private final TestCluster cluster = TestCluster.of(2);

  /** Of the node that dies; without a reference it would be closed. */
  private @Nullable Socket connection;

  /** A machine without power closes no connection. */
  @Test
  @Timeout(300)
  void followedFlowsSayThatNodeIsDown() throws Exception {
    Path socket = folder.resolve("s");
    HttpClient client = HttpClient.newHttpClient();
    try (ServerSocket node = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        ApiServer server =
            new ApiServer(RestApi.serverSettings(HostFacts.read("0.1.0", Sysctls.hostname())))) {
      new TrafficRoutes(
              new ClusterAccess(
                  TestSwarm.leader(cluster),
                  exchange -> {},
                  (record, path, limit) -> answerThatNeverEnds(client, node),
                  Clock.systemUTC()),
              Optional::empty)
          .addTo(server.routes());
      server.openUnix(socket);
      RawHttpClient.Answer answer =
          RawHttpClient.call(socket, "GET", Paths.FLOWS + "?follow=1", "");
      assertEquals(200, answer.status());
      assertTrue(
          answer.text().contains("\"the node went down; its output ends here\""), answer.text());
    } finally {
      client.shutdownNow();
    }
  }

  /** The trace would wait for packets that no switch sees, and then say that there were none. */
  @Test
  void liveTraceRefusesPortInHostMode() throws Exception {
    cluster.done(
        TestCluster.createService(
            "dns",
            TestCluster.with(TestCluster.spec("dns", 1), "vip", TestCluster.hostPort(5353, 53))));
    Path socket = folder.resolve("s");
    try (ApiServer server =
        new ApiServer(RestApi.serverSettings(HostFacts.read("0.1.0", Sysctls.hostname())))) {
      new TrafficRoutes(
              new ClusterAccess(
                  TestSwarm.leader(cluster),
                  exchange -> {},
                  (record, path, limit) -> {
                    throw new IOException("no node is asked");
                  },
                  Clock.systemUTC()),
              Optional::empty)
          .addTo(server.routes());
      server.openUnix(socket);
      String query = "?src=client&dst=host2&protocol=udp&port=";
      RawHttpClient.Answer host =
          RawHttpClient.call(socket, "GET", Paths.PACKETS + query + 5353, "");
      assertEquals(400, host.status());
      assertTrue(host.text().contains("port 5353 is published in host mode"), host.text());
      assertEquals(
          404, RawHttpClient.call(socket, "GET", Paths.PACKETS + query + 5354, "").status());
    }
  }

  /** The node dies when it has sent the head of its answer. */
  private InputStream answerThatNeverEnds(HttpClient client, ServerSocket node)
      throws IOException, InterruptedException {
    Thread.ofVirtual()
        .start(
            () -> {
              try {
                Socket accepted = node.accept();
                connection = accepted;
                accepted
                    .getOutputStream()
                    .write("HTTP/1.1 200 OK\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
              } catch (IOException _) {
                // The test is over.
              }
            });
    URI uri = URI.create("http://127.0.0.1:" + node.getLocalPort() + "/");
    InputStream answer =
        client
            .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofInputStream())
            .body();
    cluster.status(2, NodeState.DOWN);
    return answer;
  }
}
