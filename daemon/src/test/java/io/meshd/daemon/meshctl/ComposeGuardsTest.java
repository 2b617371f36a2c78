package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.DefaultHostIps;
import io.meshd.api.NodeContainer;
import io.meshd.api.Paths;
import io.meshd.api.SpecOutline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A deploy of a Compose project is refused where it cannot make a check. */
class ComposeGuardsTest extends ComposeOnSimulation {
  private static final String PORT = "{target: 80, published: '80'}";
  private static final String BIND =
      "db: {volumes: [{type: bind, source: '%s', target: /data, bind: {create_host_path: true}}]}";

  private List<String> addresses(String service) {
    return spec(service).findValuesAsText("HostIP");
  }

  @ParameterizedTest
  @ValueSource(strings = {Paths.NODE_CONTAINERS, "/volumes", "/images/{image}/json"})
  void engineThatDoesNotRespondRefusesTheDeploy(String path) {
    failing.add(path);
    assertUnchangedAfter(
        () -> compose("db: {}").assertFails("cannot check", "host1", "does not respond"));
  }

  @Test
  void updateWithoutTheProjectsLabelsIsRefused() throws IOException {
    compose("db: {}").orFail();
    ObjectNode spec = spec("s_db").deepCopy();
    spec.putObject("Labels").put(SpecOutline.STACK_LABEL, "s");
    String update = "/services/s_db/update?version=" + machine.service("s_db").version();
    String error = call("POST", update, spec.toString()).message();
    assertTrue(error.contains("run `meshctl stack deploy --compose s`"), error);

    meshctl("service update -d --label-add team=a --label-rm meshd.compose.directory s_db");
    meshctl("service scale -d s_db=0");
    meshctl("service rollback -d s_db");
  }

  @Test
  void managerWithoutAnEngineDeploysToOtherNodes() {
    describeNode(1, "meshd.docker-api", null);
    failing.addAll(
        List.of(Paths.NODE_CONTAINERS, Paths.NODE_HOST_IPS, "/volumes", "/images/{image}/json"));
    compose("web: {ports: [" + PORT + "]}").orFail();
    compose("db: {deploy: {placement: {constraints: [node.hostname == host1]}}}")
        .assertFails("host1 cannot be checked for containers of Compose");
  }

  @Test
  void portWithoutAnAddressGetsTheEnginesDefault() {
    hostIps = new DefaultHostIps("127.0.0.1", "127.0.0.2");
    compose(
            """
            db: {ports: [%s]}
            bridged: {network_mode: bridge, networks: null, ports: [{target: 81, published: '81'}]}
            web: {ports: [{target: 82, published: '82', host_ip: 0.0.0.0}]}
            """
                .formatted(PORT))
        .assertPrints("80->80/tcp on 127.0.0.1 of its node", "82->82/tcp on all nodes");
    assertEquals(List.of("127.0.0.1"), addresses("s_db"));
    assertEquals(List.of("127.0.0.2"), addresses("s_bridged"));
    failing.add(Paths.NODE_HOST_IPS);
    compose("db: {ports: [" + PORT + "]}").assertFails("services.db.ports[0]: needs an address");
  }

  @Test
  void unknownDefaultRefusesOnlyPortsThatAreNotOpenYet() {
    compose("web: {ports: [" + PORT + "]}").orFail();
    failing.add(Paths.NODE_HOST_IPS);
    compose("web: {ports: [" + PORT + "]}").orFail();
    compose("web: {ports: [" + PORT + ", {target: 81}]}").assertFails("ports[1]: needs an address");
  }

  @Test
  void symbolicLinkHidesNoOtherWriter() throws IOException {
    Path real = Files.createDirectory(folder.resolve("real"));
    Path link = Files.createSymbolicLink(folder.resolve("link"), real);
    String file = "-c " + real.resolve("compose.yaml");
    NodeContainer.Mounted data = new NodeContainer.Mounted(link + "/data", "/data", true);
    otherContainers.add(
        new NodeContainer("c", "link-db-1", null, "link", "db", link.toString(), List.of(data)));
    compose(BIND.formatted(real + "/data"), file).assertFails("Compose project link exist");

    otherContainers.clear();
    compose(BIND.formatted(real + "/data"), file).orFail();
    run(
            "stack deploy --compose -c " + link.resolve("compose.yaml") + " t",
            new ResolvedProject(BIND.formatted(link + "/data"), "{}"))
        .assertFails("deployed as stack s already");
  }
}
