package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ContainerHost.overlays;
import static io.meshd.testcluster.docker.ContainerHost.runs;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.NodeApi;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Sends the same random commands for containers to meshd on n1 and to a Docker Swarm on n2, and
 * compares the results after each. {@code -Dmeshd.rounds=N} sets the number of rounds, and {@code
 * -Dmeshd.seed=S} the seed of the first.
 *
 * <p>docs/reference/DOCKER.md has the list of deliberate differences. The code that avoids one
 * quotes its title. For "Early refusal", all networks are attachable and no two containers choose
 * one address. "Assigned addresses" are compared by their owners.
 */
@LongTier
class ContainerDifferentialTest {
  private static final int STEPS = 40;
  private static final int CONTAINERS = 3;
  private static final List<String> NETWORKS = List.of("net1", "net2");

  private final Cluster cluster =
      Cluster.up(ContainerDifferentialTest.class, "--nodes", "2", "--bare", "--docker");
  private final ContainerHost meshd =
      new ContainerHost(cluster, "n1", new NodeApi(cluster.state(), "n1"));
  private final ContainerHost docker =
      new ContainerHost(cluster, "n2", new NodeApi(cluster.state(), "n2", "/run/docker.sock"));
  private final Random random = new Random();
  private final Set<String> networks = new TreeSet<>();

  /** All names and aliases of this round, including those that must no longer resolve. */
  private final Set<String> names = new TreeSet<>();

  private boolean inSwarm;

  @AfterEach
  void down() {
    cluster.close();
  }

  @Test
  void randomCommandsHaveTheResultsOfDockerSwarm() {
    cluster.start("n1");
    long seed = Long.getLong("meshd.seed", random.nextInt(1_000_000));
    for (int round = 0; round < Integer.getInteger("meshd.rounds", 10); round++) {
      System.out.println("round with -Dmeshd.seed=" + (seed + round));
      random.setSeed(seed + round);
      init();
      createNetwork(NETWORKS.getFirst());
      for (int i = 0; i < STEPS; i++) {
        step();
        compare();
      }
      docker.containers().keySet().forEach(this::remove);
      List.copyOf(networks).forEach(this::removeNetwork);
      names.clear();
    }
  }

  private void step() {
    String network = NETWORKS.get(random.nextInt(NETWORKS.size()));
    int choice = random.nextInt(100);
    if (!inSwarm && choice < 50) {
      init();
    } else if (choice < (networks.contains(network) ? 2 : 35)) {
      createNetwork(network);
    } else if (choice >= 97) {
      leave();
    } else if (choice >= 90) {
      removeNetwork(network);
    } else {
      int number = random.nextInt(CONTAINERS);
      docker.containers().entrySet().stream()
          .filter(one -> one.getKey().startsWith("c" + number))
          .findAny()
          .ifPresentOrElse(
              one -> change(number, one.getKey(), one.getValue(), network),
              () -> create(number, network));
    }
  }

  private void create(int number, String network) {
    String name = "c" + number;
    names.add(name);
    Object request =
        random.nextInt(3) == 0
            ? ContainerHost.container("bridge", Map.of())
            : ContainerHost.container(network, endpoint(number, network));
    if (both("POST", "/containers/create?name=" + name, request) && random.nextInt(3) > 0) {
      both("POST", "/containers/" + name + "/start", null);
    }
  }

  private void change(int number, String name, JsonNode container, String network) {
    String path = "/containers/" + name;
    // "The first network": without it, a container is attached to no other.
    String first = container.at("/HostConfig/NetworkMode").asText();
    boolean hasFirst = first.equals("bridge") || networks.contains(first);
    switch (random.nextInt(12)) {
      case 0, 1, 2 -> {
        if (hasFirst || !runs(container)) {
          connect(name, network, endpoint(number, network));
        }
      }
      case 3, 4 -> both("POST", "/networks/" + network + "/disconnect", Map.of("Container", name));
      case 5, 6, 7 -> {
        if ((hasFirst || overlays(container).containsKey(first))
            && !both("POST", path + (random.nextBoolean() ? "/start" : "/restart"), null)
            && overlays(container).size() > 1) {
          remove(name); // the Engine has attached a random part of its networks
        }
      }
      case 8, 9 -> both("POST", path + "/stop", null);
      case 10 -> {
        String next = "c" + number + (name.endsWith("x") ? "" : "x");
        names.add(next);
        if (runs(container) && !overlays(container).isEmpty()) {
          both("POST", path + "/stop", null); // "Renaming"
        }
        both("POST", path + "/rename?name=" + next, null);
      }
      default -> remove(name);
    }
  }

  private Map<String, Object> endpoint(int number, String network) {
    Map<String, Object> endpoint = new HashMap<>();
    if (random.nextBoolean()) {
      String alias = "c" + number + "-" + random.nextInt(2);
      names.add(alias);
      endpoint.put("Aliases", List.of(alias));
    }
    if (random.nextBoolean()) {
      int host = ContainerHost.FIRST_CHOSEN + 2 * number + random.nextInt(2);
      endpoint.put("IPAMConfig", Map.of("IPv4Address", prefix(network) + host));
    }
    return endpoint;
  }

  private static String prefix(String network) {
    return "10.7." + NETWORKS.indexOf(network) + ".";
  }

  private void connect(String name, String network, Map<String, Object> endpoint) {
    both(
        "POST",
        "/networks/" + network + "/connect",
        Map.of("Container", name, "EndpointConfig", endpoint));
  }

  private void remove(String name) {
    both("DELETE", "/containers/" + name + "?force=true", null);
  }

  private void createNetwork(String name) {
    Object ipam =
        Map.of("Driver", "default", "Config", List.of(Map.of("Subnet", prefix(name) + "0/24")));
    Object request =
        Map.of(
            "Name",
            name,
            "Driver",
            "overlay",
            "Attachable",
            true,
            "CheckDuplicate",
            true,
            "IPAM",
            ipam);
    if (both("POST", "/networks/create", request)) {
      networks.add(name);
      // "The first network": a container of the network's name keeps it in use in Docker Swarm.
      require(
          docker.call(
              "POST", "/containers/create?name=" + name, ContainerHost.container(name, Map.of())));
      require(docker.call("POST", "/containers/" + name + "/start", null));
    }
  }

  private void removeNetwork(String name) {
    String path = "/networks/" + name;
    boolean used =
        docker.containers().values().stream()
            .anyMatch(one -> runs(one) && overlays(one).containsKey(name));
    if (used || !networks.remove(name)) {
      both("DELETE", path, null);
      return;
    }
    System.out.println("DELETE " + path);
    require(docker.call("DELETE", "/containers/" + name + "?force=true", null));
    // Docker Swarm releases attachments and networks in the background.
    await().untilAsserted(() -> require(docker.call("DELETE", path, null)));
    await().until(() -> docker.call("GET", path, null).status() == 404);
    require(meshd.call("DELETE", path, null));
  }

  private void init() {
    for (ContainerHost host : List.of(meshd, docker)) {
      Object request =
          Map.of("ListenAddr", "0.0.0.0:2377", "AdvertiseAddr", Cluster.address(host.node()));
      NodeApi.Answer answer = host.call("POST", "/swarm/init", request);
      assertEquals(!inSwarm, answer.done(), answer.toString());
    }
    System.out.println("POST /swarm/init");
    inSwarm = true;
  }

  private void leave() {
    both("POST", "/swarm/leave?force=true", null);
    inSwarm = false;
    networks.forEach(
        name -> require(docker.call("DELETE", "/containers/" + name + "?force=true", null)));
    networks.clear();
    compare();
    // "Stopped containers after a leave": connecting them again makes Docker forget the old IDs.
    docker
        .containers()
        .forEach(
            (name, one) ->
                overlays(one).keySet().forEach(network -> connect(name, network, Map.of())));
  }

  /** Sends a request to both, which must agree on its success. */
  private boolean both(String method, String path, @Nullable Object body) {
    NodeApi.Answer expected = docker.call(method, path, body);
    NodeApi.Answer actual = meshd.call(method, path, body);
    String line =
        "%s %s %s: Docker %d %s, meshd %d %s"
            .formatted(
                method,
                path,
                body,
                expected.status(),
                expected.body().path("message"),
                actual.status(),
                actual.body().path("message"));
    System.out.println(line);
    assertEquals(succeeded(expected), succeeded(actual), line);
    return succeeded(expected);
  }

  private static boolean succeeded(NodeApi.Answer answer) {
    return answer.done() || answer.status() == 304;
  }

  private static void require(NodeApi.Answer answer) {
    assertTrue(answer.done(), answer.toString());
  }

  private void compare() {
    await()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(
            () -> {
              assertEquals(docker.settings(), meshd.settings());
              Set<String> attached = new TreeSet<>();
              docker
                  .containers()
                  .forEach(
                      (name, one) -> {
                        if (runs(one)) {
                          overlays(one)
                              .keySet()
                              .forEach(network -> attached.add(name + " " + network));
                        }
                      });
              assertEquals(attached, endpoints());
              Set<String> resolved = docker.resolve(names);
              assertEquals(attached.isEmpty(), resolved.isEmpty(), "containers find themselves");
              assertEquals(resolved, meshd.resolve(names));
            });
  }

  /** The containers and networks that meshd tells other nodes about. */
  private Set<String> endpoints() {
    Set<String> all = new TreeSet<>();
    if (inSwarm) {
      meshd
          .api()
          .get("/mesh/v1/endpoints")
          .forEach(
              one -> all.add(one.path("Name").asText() + " " + one.path("NetworkName").asText()));
    }
    return all;
  }
}
