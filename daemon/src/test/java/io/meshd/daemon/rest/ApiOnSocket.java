package io.meshd.daemon.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Nodes;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.rest.network.HostNetworks;
import io.meshd.daemon.rest.system.ClusterEvents;
import io.meshd.daemon.rest.system.HostFacts;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Base of tests that call the API of a leader of three nodes over a unix socket. */
@Timeout(300)
public abstract class ApiOnSocket {
  public static final String SERVICE =
      """
      {"Name":"web","Labels":{},"TaskTemplate":{"ContainerSpec":{"Command":["serve"]},
      "Networks":[{"Target":"ov1"}],"ForceUpdate":0,"Runtime":"process"},
      "Mode":{"Replicated":{"Replicas":2}},"EndpointSpec":{"Mode":"vip","Ports":[
      {"Protocol":"tcp","TargetPort":80,"PublishedPort":8080,"PublishMode":"ingress"}]}}
      """;
  @TempDir public Path folder;
  public final TestCluster machine;
  public final TestTasks tasks = new TestTasks();
  public final ClusterEvents events = new ClusterEvents(Clock.systemUTC());
  public Path socket = Path.of("unset");
  public ApiServer server =
      new ApiServer(RestApi.serverSettings(HostFacts.read("0.1.0", Sysctls.hostname())));

  protected ApiOnSocket() {
    this(TestCluster.of(3, authority()));
  }

  protected ApiOnSocket(TestCluster machine) {
    this.machine = machine;
  }

  protected static Authority authority() {
    ClusterCa ca = ClusterCa.create();
    return new Authority(ca.rootPem(), ca.keyPem(), null);
  }

  @BeforeEach
  public void open() throws IOException {
    socket = folder.resolve("s");
    serve(TestSwarm.leader(machine));
  }

  public void serve(TestSwarm swarm) throws IOException {
    serve(swarm, Clock.systemUTC(), Ids.random());
  }

  protected void serve(TestSwarm swarm, Clock clock, Ids ids) throws IOException {
    server.close();
    server = new ApiServer(RestApi.serverSettings(HostFacts.read("0.1.0", Sysctls.hostname())));
    new RestApi(
            new ClusterAccess(
                swarm,
                exchange -> exchange.respond(200, Map.of("forwarded", exchange.path())),
                this::fromNode,
                clock),
            localNode(),
            HostFacts.read("0.1.0", Sysctls.hostname()),
            new Engine(folder.resolve("engine"), socket),
            events,
            clock)
        // A busy node would be skipped after a second.
        .addTo(server.routes(), Duration.ofSeconds(90), ids);
    openForThisUser(server, socket);
  }

  /** Opens the socket for the group of its directory, so that the test needs no root. */
  static void openForThisUser(ApiServer server, Path socket) throws IOException {
    Path directory = Objects.requireNonNull(socket.getParent());
    server.openUnix(
        socket, Files.readAttributes(directory, PosixFileAttributes.class).group().getName());
  }

  private LocalNode localNode() {
    return new LocalNode(
        () -> Optional.of(tasks),
        () -> Optional.of(tasks),
        Optional::empty,
        Optional::empty,
        () ->
            Optional.of(
                new HostNetworks("172.17.0.0/16", "172.17.0.1", "172.18.0.0/16", "172.18.0.1")),
        Optional::empty,
        () -> Map.of("frames-forwarded", 7L),
        (protocol, address, port) ->
            switch (port) {
              case 8098 -> Optional.of("dockerd (PID 7)");
              case 8099 -> Optional.of("nginx (PID 812)");
              default -> Optional.empty();
            },
        source -> source);
  }

  /** The response of another node. */
  protected InputStream fromNode(NodeRecord node, String path, Duration limit) throws IOException {
    if (path.startsWith("/mesh/v1/local/volumes/check?")) {
      // Every node is prepared for a move.
      return new ByteArrayInputStream("{\"usedBytes\":0}".getBytes(StandardCharsets.UTF_8));
    }
    if (path.startsWith("/mesh/v1/local/used-sources/")) {
      // No source has vanished.
      return new ByteArrayInputStream("{}".getBytes(StandardCharsets.UTF_8));
    }
    throw new IOException("no node here");
  }

  @AfterEach
  public void close() throws IOException {
    server.close();
  }

  public RawHttpClient.Answer call(String method, String target, String body) throws IOException {
    return RawHttpClient.call(socket, method, target, body);
  }

  public JsonNode get(String target) throws IOException {
    RawHttpClient.Answer answer = call("GET", target, "");
    assertEquals(200, answer.status(), answer.text());
    return answer.json();
  }

  public void assertRefused(int status, String message, String method, String target, String body)
      throws IOException {
    RawHttpClient.Answer answer = call(method, target, body);
    assertEquals(message, answer.message());
    assertEquals(status, answer.status());
  }

  public static String filters(String json) {
    return "filters=" + URLEncoder.encode(json, StandardCharsets.UTF_8);
  }

  public static List<String> values(JsonNode list, String field) {
    return StreamSupport.stream(list.spliterator(), false)
        .map(n -> n.path(field).asText())
        .toList();
  }

  public String createNetwork() throws IOException {
    RawHttpClient.Answer created =
        call("POST", "/v1.47/networks/create", "{\"Name\":\"ov1\",\"Driver\":\"overlay\"}");
    assertEquals(201, created.status(), created.text());
    return created.json().path("Id").asText();
  }

  /** Gives the first node's engine one more label. */
  public void labelEngine(String name, String value) {
    Map<String, String> labels = new TreeMap<>(CommandFormat.labels());
    labels.put(name, value);
    machine.done(
        new Command.DescribeNode(
            TestCluster.AT,
            "n1",
            new Nodes.NodeDescription(
                "host1",
                new Nodes.Platform("x86_64", "linux"),
                new Nodes.Resources(1, 1),
                new Nodes.Engine("1", labels))));
  }

  /** Creates the service and two running tasks, the first on this node and the second on n2. */
  public String runService(String spec) throws IOException {
    createNetwork();
    RawHttpClient.Answer created = call("POST", "/v1.47/services/create", spec);
    assertEquals(201, created.status(), created.text());
    String id = created.json().path("ID").asText();
    machine.done(
        new Command.CreateTasks(
            TestCluster.AT,
            id,
            List.of(
                new Command.NewTask("task1", 1, "n1", TaskState.RUNNING, null),
                new Command.NewTask("task2", 2, "n2", TaskState.RUNNING, null))));
    machine.report(TaskState.RUNNING, "task1", "task2");
    return id;
  }

  public String createService() throws IOException {
    createNetwork();
    RawHttpClient.Answer created = call("POST", "/v1.47/services/create", SERVICE);
    assertEquals(201, created.status(), created.text());
    return created.json().path("ID").asText();
  }
}
