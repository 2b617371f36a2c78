package io.meshd.testcluster.secrets;

import static io.meshd.testcluster.harness.CommandWait.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.http.UnixHttp;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.secrets.Marker.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Services with markers in every confidential field. One runs on the manager n1. Those on the
 * worker n2 run, or fail in each way whose error could quote a marker.
 */
final class MarkedServices {
  /** On the loopback of n2. It refuses the services' login. */
  private static final String REGISTRY = "127.0.0.1:5000";

  static final String PRIVATE_IMAGE = REGISTRY + "/private";

  private static final String REFUSED = Marker.of(Kind.REFUSED, "").text();

  /** A template that expands to a zero byte, which no variable can contain. */
  private static final String NUL = "{{printf `%c` 0}}";

  private final Cluster cluster;
  private final NodeApi manager;

  /** Whether each service's task is to run, by the service's ID. */
  private final Map<String, Boolean> runs = new TreeMap<>();

  MarkedServices(Cluster cluster) {
    this.cluster = cluster;
    this.manager = new NodeApi(cluster.state(), "n1");
  }

  /** Creates the services, and waits until each task runs or has failed. */
  void deploy() throws IOException {
    startRegistry();
    cluster.createNetwork("net", "--opt", "encrypted");
    for (String node : List.of("n1", "n2")) {
      create("secrets", payload("key-" + node, text(Kind.SECRET, node), false));
      create(
          "configs", payload("conf-" + node, text(Kind.CONFIG, node) + "{{secret `key`}}", true));
      ObjectNode process = service("process-" + node, node, "conf-" + node);
      process.withObject("/Labels").put("io.meshd.allow-from", "process-n1:80");
      process.withArray("/TaskTemplate/Networks").addObject().put("Target", "net");
      deploy(process, true);
    }
    // An image's ID is never pulled.
    String image = cluster.engine("n2", "images", "-q", "--no-trunc", "busybox").orFail().strip();
    ObjectNode container = container("container", image);
    mount(container, "{'Type':'bind','Source':'/var/run/docker.sock','Target':'/docker.sock'}");
    mount(container, "{'Type':'bind','Source':'/run/meshd/meshd.sock','Target':'/meshd.sock'}");
    deploy(container, true);
    ObjectNode proxy = container("proxy", image);
    proxy.withObject("/Labels").put("io.meshd.socket", "discovery");
    mount(proxy, "{'Type':'bind','Source':'/var/run/docker.sock','Target':'/docker.sock'}");
    deploy(proxy, true);
    deployFailingProcesses();
    deployFailingContainers(image);
    await().untilAsserted(() -> assertEquals(runs, taskOutcomes(), this::statuses));
  }

  private void deployFailingProcesses() throws IOException {
    String variable = text(Kind.ENVIRONMENT, "n2");
    deploy(withCommand(process("exits"), "false"), false);
    deploy(withCommand(process("no-program"), "/none"), false);
    deploy(withEnv(process("template"), "B=" + variable + "{{slice .Node.Hostname 5}}"), false);
    deploy(withEnv(process("zero-byte"), "PATH=" + variable + NUL), false);
    create("configs", payload("reads-secret", "{{config (secret `key`)}}", true));
    deploy(service("reads-secret", "n2", "reads-secret"), false);
    create("configs", payload("reads-env", "{{secret (env `A`)}}", true));
    deploy(service("reads-env", "n2", "reads-env"), false);
  }

  private void deployFailingContainers(String image) throws IOException {
    String variable = text(Kind.ENVIRONMENT, "n2");
    deploy(container("no-image", PRIVATE_IMAGE), false);
    deploy(withCommand(container("no-entrypoint", image), "/none"), false);
    deploy(withEnv(container("no-name", image), "{{``}}=" + variable), false);
    deploy(withEnv(container("zero-byte-container", image), "B=" + variable + NUL), false);
    ObjectNode volume = container("volume", image);
    mount(
        volume,
        """
        {'Type':'volume','Source':'data','Target':'/data','VolumeOptions':{'DriverConfig':
          {'Name':'local','Options':{'type':'tmpfs','device':'tmpfs','o':'secret=%s'}}}}"""
            .formatted(text(Kind.ARGUMENT, "n2")));
    deploy(volume, false);
  }

  /** Makes requests that are refused for a mistake right at a marker. */
  void sendMistakes() throws IOException {
    for (String variable :
        List.of("B={{%s}}", "B=a{{%s", "B=%s{{.Service.Labels.none}}", "=%s", "%s{{")) {
      ObjectNode spec = withEnv(process("refused"), variable.replace("%s", REFUSED));
      assertEquals(400, post("/services/create", Json.bytes(spec), ""), variable);
    }
    for (String kind : List.of("secrets", "configs")) {
      ObjectNode template = payload("refused", "{{" + REFUSED + "}}", true);
      assertEquals(400, post("/" + kind + "/create", Json.bytes(template), ""), kind);
    }
    assertEquals(409, post("/secrets/create", Json.bytes(payload("key-n1", REFUSED, false)), ""));
  }

  /** Sends a route bodies that cannot be read, and a login that cannot either. */
  void sendMalformed(String path) throws IOException {
    for (String body : List.of("{\"Env\":[%s]}", "{\"Labels\":{\"a\":%s}}", "[\"%s\"]")) {
      var _ = post(path, body.replace("%s", REFUSED).getBytes(UTF_8), REFUSED);
    }
  }

  /** Runs commands in the process on n2: one that works, and one that cannot start. */
  void exec() {
    String task = cluster.meshctl("n2", List.of("ps", "-q", "--filter", "name=process-n2")).strip();
    String variable = "B=" + text(Kind.ENVIRONMENT, "n2");
    cluster.meshctl("n2", List.of("exec", "-e", variable, task, "true"));
    var _ = cluster.meshctl("n2", "exec", "-e", variable + "\0", task, "true");
  }

  void remove() {
    runs.keySet().forEach(id -> cluster.meshctl(List.of("service", "rm", id)));
  }

  /** The status of each task, with its error. */
  String statuses() {
    return manager.get("/tasks").findValues("Status").toString();
  }

  private Map<String, Boolean> taskOutcomes() {
    Map<String, Boolean> outcomes = new TreeMap<>();
    for (JsonNode task : manager.get("/tasks")) {
      String state = task.at("/Status/State").asText();
      if (Set.of("running", "failed", "rejected").contains(state)) {
        outcomes.put(task.path("ServiceID").asText(), state.equals("running"));
      }
    }
    return outcomes;
  }

  private void startRegistry() throws IOException {
    Path users = cluster.state().resolve("users");
    Files.writeString(users, cluster.sh("n2", "htpasswd -Bbn somebody else") + "\n");
    Path config =
        Files.writeString(
            cluster.state().resolve("registry.yml"),
            """
            version: 0.1
            storage: {inmemory: {}}
            http: {addr: "%s"}
            auth: {htpasswd: {realm: test, path: %s}}
            """
                .formatted(REGISTRY, users));
    Path log = cluster.state().resolve("registry.log");
    var _ = // ends with the node
        cluster.background(log, "n2", "docker-registry", "serve", config.toString());
    await().until(() -> cluster.run("n2", "curl", "-sm", "5", REGISTRY + "/v2/").ok());
  }

  private static String text(Kind kind, String node) {
    return Marker.of(kind, node).text();
  }

  private static ObjectNode payload(String name, String content, boolean template) {
    ObjectNode spec = Json.MAPPER.createObjectNode().put("Name", name);
    spec.put("Data", Base64.getEncoder().encodeToString(content.getBytes(UTF_8)));
    if (template) {
      spec.putObject("Templating").put("Name", "golang");
    }
    return spec;
  }

  private ObjectNode process(String name) throws IOException {
    return service(name, "n2", "conf-n2");
  }

  private ObjectNode container(String name, String image) throws IOException {
    ObjectNode spec = process(name);
    spec.withObject("/TaskTemplate").put("Runtime", "container");
    spec.withObject("/TaskTemplate/ContainerSpec").put("Image", image);
    return spec;
  }

  /** A process with a secret, a config, variables, a label and an argument. */
  private ObjectNode service(String name, String node, String config) throws IOException {
    return json(
        """
        {'Name':'%1$s','Labels':{'note':'%8$s'},'TaskTemplate':{'Runtime':'process',
          'RestartPolicy':{'Condition':'none'},'Placement':{'Constraints':['node.hostname==%2$s']},
          'ContainerSpec':{'Command':['sh','-c','exec sleep 100000'],'Args':['%3$s'],
            'Env':['A=%4$s','not.portable=%4$s'],'StopSignal':'KILL',
            'Secrets':[{'SecretName':'key-%2$s','SecretID':'%5$s','File':{'Name':'key'}}],
            'Configs':[{'ConfigName':'%6$s','ConfigID':'%7$s',
              'File':{'Name':'/run/secrets/conf'}}]}}}"""
            .formatted(
                name,
                node,
                text(Kind.ARGUMENT, node),
                text(Kind.ENVIRONMENT, node),
                manager.get("/secrets/key-" + node).path("ID").asText(),
                config,
                manager.get("/configs/" + config).path("ID").asText(),
                text(Kind.LABEL, node)));
  }

  private static ObjectNode withEnv(ObjectNode spec, String variable) {
    spec.withArray("/TaskTemplate/ContainerSpec/Env").add(variable);
    return spec;
  }

  private static ObjectNode withCommand(ObjectNode spec, String program) {
    spec.withArray("/TaskTemplate/ContainerSpec/Command").removeAll().add(program);
    return spec;
  }

  private static void mount(ObjectNode spec, String mount) throws IOException {
    spec.withArray("/TaskTemplate/ContainerSpec/Mounts").add(json(mount));
  }

  private static ObjectNode json(String singleQuoted) throws IOException {
    return (ObjectNode) Json.MAPPER.readTree(singleQuoted.replace('\'', '"'));
  }

  private void deploy(ObjectNode spec, boolean shouldRun) throws IOException {
    create("services", spec);
    runs.put(manager.get("/services/" + spec.path("Name").asText()).path("ID").asText(), shouldRun);
  }

  /** Only containers keep the login, and they are all on n2. */
  private void create(String collection, ObjectNode spec) throws IOException {
    byte[] login = Json.bytes(Map.of("username", "ann", "password", text(Kind.LOGIN, "n2")));
    String header = Base64.getUrlEncoder().encodeToString(login);
    assertEquals(201, post("/" + collection + "/create", Json.bytes(spec), header), spec::toString);
  }

  private int post(String path, byte[] body, String login) throws IOException {
    UnixHttp http = new UnixHttp(cluster.inside("n1", "/run/meshd/meshd.sock"), "test");
    try (UnixHttp.Answer answer =
        http.send("POST", path, Map.of("X-Registry-Auth", login), body, false)) {
      return answer.status();
    }
  }
}
