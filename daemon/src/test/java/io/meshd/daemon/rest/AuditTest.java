package io.meshd.daemon.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.meshd.api.Json;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.rest.system.ClusterEvents;
import io.meshd.daemon.rest.system.HostFacts;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(300)
@Tag("root")
class AuditTest {
  private static final String REQUESTER = " uid=0 user=root node=n1";

  @TempDir Path folder;
  private final TestCluster machine = TestCluster.of(3);
  private final TestSwarm swarm = TestSwarm.leader(machine);
  private final ApiServer server =
      new ApiServer(RestApi.serverSettings(HostFacts.read("0.1.0", Sysctls.hostname())));
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private @Nullable RestApi api;

  @BeforeEach
  void open() throws IOException {
    api =
        new RestApi(
            new ClusterAccess(
                swarm,
                exchange -> exchange.respond(200, Map.of()),
                (node, path, limit) -> {
                  throw new IOException("no node here");
                },
                Clock.systemUTC()),
            new LocalNode(
                Optional::empty,
                Optional::empty,
                Optional::empty,
                Optional::empty,
                Optional::empty,
                Optional::empty,
                Map::of,
                (protocol, address, port) -> Optional.empty(),
                source -> source),
            HostFacts.read("0.1.0", Sysctls.hostname()),
            new Engine(folder.resolve("engine"), folder.resolve("s")),
            new ClusterEvents(Clock.systemUTC()),
            Clock.systemUTC());
    api.addTo(server.routes());
    server.openUnix(folder.resolve("s"));
    lines.start();
    logger().setLevel(Level.INFO);
    logger().addAppender(lines);
  }

  @AfterEach
  void close() throws IOException {
    logger().detachAppender(lines);
    logger().setLevel(null);
    server.close();
  }

  private static Logger logger() {
    return (Logger) LoggerFactory.getLogger("meshd.audit");
  }

  private RawHttpClient.Answer call(String method, String target, String body) throws IOException {
    return RawHttpClient.call(folder.resolve("s"), method, target, body);
  }

  /** The lines since the last call of this method. */
  private List<String> newLines() {
    List<String> newLines = lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    lines.list.clear();
    return newLines;
  }

  @Test
  void logsChangeWithRequesterAndVersion() throws IOException {
    String network =
        call("POST", "/v1.47/networks/create", "{\"Name\":\"ov1\",\"Driver\":\"overlay\"}")
            .json()
            .path("Id")
            .asText();
    assertEquals(
        List.of(
            "accepted version=%d verb=create kind=network name=ov1 id=%s"
                    .formatted(swarm.state().version(), network)
                + REQUESTER),
        newLines());

    String spec =
        "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Command\":[\"serve\"]},"
            + "\"Networks\":[{\"Target\":\"ov1\"}],\"Runtime\":\"process\"},"
            + "\"Mode\":{\"Replicated\":{\"Replicas\":%d}}}";
    String service = call("POST", "/services/create", spec.formatted(2)).json().path("ID").asText();
    long version = Objects.requireNonNull(swarm.state().services().get(service)).version();
    call("POST", "/services/web/update?version=" + version, spec.formatted(3));
    call("POST", "/services/web/update?version=" + version, spec.formatted(4));
    call("DELETE", "/services/web", "");
    call("DELETE", "/networks/ov1", "");
    List<String> newLines = newLines();
    assertEquals(5, newLines.size(), newLines.toString());
    String of = " kind=service name=web id=" + service + REQUESTER;
    assertTrue(newLines.get(0).endsWith(" verb=create" + of), newLines.get(0));
    assertTrue(newLines.get(1).endsWith(" verb=update" + of), newLines.get(1));
    assertTrue(newLines.get(2).contains("\"update out of sequence\""), newLines.get(2));
    assertTrue(newLines.get(3).endsWith(" verb=remove" + of), newLines.get(3));
    assertEquals(
        "accepted version=%d verb=remove kind=network name=ov1 id=%s"
                .formatted(swarm.state().version(), network)
            + REQUESTER,
        newLines.get(4));
  }

  @Test
  void namesServiceOfEndpoint() throws IOException {
    machine.done(TestCluster.createNetwork("net", "net"));
    machine.done(TestCluster.createService("id", TestCluster.spec("web", 1, "net")));

    call(
        "POST",
        "/mesh/v1/endpoints",
        "{\"Network\":\"net\",\"Service\":\"id\",\"Netns\":\"/proc/self/ns/net\"}");

    String line = newLines().getFirst();
    assertTrue(line.startsWith("accepted ") && line.endsWith(" service=web" + REQUESTER), line);
  }

  @Test
  void logsRefusalWithReason() throws IOException {
    String create = "{\"Name\":\"ov1\",\"Driver\":\"overlay\"}";
    call("POST", "/networks/create", create);
    newLines();
    long version = swarm.state().version();
    assertEquals(409, call("POST", "/networks/create", create).status());
    String twice = newLines().getFirst();
    assertTrue(
        twice.startsWith("refused version=" + version + " verb=create kind=network name=ov1 id="),
        twice);
    assertTrue(
        twice.endsWith(" reason=\"network with name ov1 already exists\"" + REQUESTER), twice);

    assertEquals(404, call("DELETE", "/services/web", "").status());
    assertEquals(400, call("POST", "/nodes/n%209/update?version=1", "{}").status());
    assertEquals(400, call("POST", "/networks/create", "{\"Name\":\"x\"}").status());
    assertEquals(400, call("POST", "/swarm/update?version=x", "{}").status());
    String none = "refused version=" + version;
    List<String> newLines = newLines();
    assertEquals(
        none + " verb=remove kind=service name=web reason=\"service web not found\"" + REQUESTER,
        newLines.get(0));
    assertTrue(
        newLines.get(1).startsWith(none + " verb=update kind=node name=\"n 9\" reason="),
        newLines.get(1));
    assertTrue(
        newLines.get(2).startsWith(none + " verb=create kind=network name=x reason="),
        newLines.get(2));
    assertEquals(
        none + " verb=update kind=swarm reason=\"invalid swarm version 'x'\"" + REQUESTER,
        newLines.get(3));
    assertEquals(503, call("POST", "/swarm/init", "{}").status());
    assertTrue(newLines().getFirst().startsWith(none + " verb=init kind=swarm reason="));
  }

  @Test
  void logsNoReadsAndQuotesNames() throws IOException {
    for (String path : List.of("/services", "/networks", "/nodes", "/swarm", "/services/none")) {
      call("GET", path, "");
    }
    assertEquals(List.of(), newLines());
    call("DELETE", "/services/a%0Aaccepted%20%22b", "");
    String line = newLines().getFirst();
    assertTrue(line.contains(" name=\"a\\u000aaccepted \\\"b\" "), line);
    assertEquals(1, line.lines().count());
  }

  @Test
  void showsGossipKeysOnlyToRoot() throws Exception {
    ClusterRecord cluster = Objects.requireNonNull(swarm.state().cluster());
    assertEquals(
        cluster.gossipKeys(),
        List.of(
            Json.MAPPER.treeToValue(
                call("GET", "/mesh/v1/gossip/keys", "").json().path("Keys"), String[].class)));
    String read =
        " version=%d verb=show kind=gossip-keys id=%s"
            .formatted(swarm.state().version(), cluster.id());
    assertEquals(List.of("accepted" + read + REQUESTER), newLines());

    String reason = "permission denied: only root may see the gossip keys";
    assertEquals("{\"message\":\"" + reason + "\"}", callAsGroupMember("/mesh/v1/gossip/keys"));
    assertEquals(
        List.of("refused%s reason=\"%s\" uid=65534 user=nobody node=n1".formatted(read, reason)),
        newLines());
  }

  /** The response to a user in the socket's group who is not root. */
  private String callAsGroupMember(String path) throws Exception {
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    Path socket = folder.resolve("group");
    try (ApiServer open =
        new ApiServer(RestApi.serverSettings(HostFacts.read("0.1.0", Sysctls.hostname())))) {
      Objects.requireNonNull(api).addTo(open.routes());
      open.openUnix(socket, "audio");
      return asNobody(socket, path);
    }
  }

  private static String asNobody(Path socket, String path) throws Exception {
    Process curl =
        new ProcessBuilder(
                "setpriv",
                "--reuid=65534",
                "--regid=29",
                "--clear-groups",
                "curl",
                "-s",
                "-m",
                "60",
                "--unix-socket",
                socket.toString(),
                "http://meshd" + path)
            .start();
    String answer = new String(curl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, curl.waitFor());
    return answer.strip();
  }

  @Test
  void namesRulesThatAnUpdateRemoves() throws IOException {
    call("POST", "/networks/create", "{\"Name\":\"ov1\",\"Driver\":\"overlay\"}");
    String spec =
        """
        {"Name":"web","Labels":{%s},"TaskTemplate":{"ContainerSpec":{"Command":["serve"]},
         "Networks":[{"Target":"ov1"}],"Runtime":"process"},
         "EndpointSpec":{%s"Ports":[{"TargetPort":80}]}}
        """;
    String labels = "\"io.meshd.allow-from\":\"app\",\"io.meshd.port.80.allow\":\"none\"";
    call("POST", "/services/create", spec.formatted(labels, "\"PublishNetwork\":\"ov1\","));
    call(
        "POST",
        "/services/web/update?version=" + machine.service("web").version(),
        spec.formatted("", ""));
    String line = newLines().getLast();
    // The setting that was not made by a label stays.
    assertTrue(line.endsWith(" removed=\"allow-from port.80.allow\"" + REQUESTER), line);

    String update = "/mesh/v1/networks/ov1/update";
    assertEquals(400, call("POST", update, "{}").status());
    assertEquals(400, call("POST", update, "{\"DefaultPolicy\":\"drop\"}").status());
    assertEquals(
        400,
        call("POST", update.replace("ov1", "ingress"), "{\"DefaultPolicy\":\"deny\"}").status());
    call("POST", update, "{\"DefaultPolicy\":\"Deny\"}");
    call("POST", update, "{\"DefaultPolicy\":\"allow\"}");
    line = newLines().getLast();
    assertTrue(line.endsWith(" removed=default-policy" + REQUESTER), line);
  }

  @Test
  void namesRulesThatARollbackRemovesOrChanges() throws IOException {
    call("POST", "/networks/create", "{\"Name\":\"ov1\",\"Driver\":\"overlay\"}");
    String spec =
        """
        {"Name":"web","Labels":{%s},"TaskTemplate":{"ContainerSpec":{"Command":["serve"]},
         "Networks":[{"Target":"ov1"}],"Runtime":"process"},
         "EndpointSpec":{"Ports":[{"TargetPort":80}]}}
        """;
    String open = spec.formatted("\"io.meshd.allow-from\":\"*\"");
    String closed =
        spec.formatted("\"io.meshd.allow-from\":\"app\",\"io.meshd.port.80.allow\":\"none\"");
    call("POST", "/services/create", open);
    String update = "/services/web/update?version=";

    call("POST", update + machine.service("web").version(), closed);
    String line = newLines().getLast();
    assertTrue(line.endsWith(" changed=\"allow-from port.80.allow\"" + REQUESTER), line);

    call("POST", update + machine.service("web").version() + "&rollback=previous", closed);
    line = newLines().getLast();
    assertTrue(line.contains(" verb=rollback "), line);
    assertTrue(line.endsWith(" changed=allow-from removed=port.80.allow" + REQUESTER), line);

    call("POST", update + machine.service("web").version(), open);
    line = newLines().getLast();
    assertTrue(line.endsWith(" id=" + machine.service("web").id() + REQUESTER), line);
  }
}
