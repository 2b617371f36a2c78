package io.meshd.testcluster.hosts;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/** A manager and a worker, of meshd or of Docker Swarm, that run {@link TaskCase}s. */
record TaskSwarm(Cluster cluster, String manager, String worker, boolean meshd) {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** A registry that has no images, and never responds to a request for the image "slow". */
  private static final String REGISTRY =
      """
      import http.server, threading
      class Registry(http.server.BaseHTTPRequestHandler):
          def handle(self):
              if self.rfile.peek(1)[:1].isalpha(): super().handle()
              else: self.wfile.write(b"HTTP/1.0 400 No TLS\\r\\n\\r\\n")
          def do_GET(self):
              if "slow" in self.path: threading.Event().wait()
              self.send_response(200 if self.path == "/v2/" else 404)
              self.end_headers()
          do_HEAD = do_GET
      http.server.ThreadingHTTPServer(("127.0.0.1", 5000), Registry).serve_forever()
      """;

  String sh(String script) {
    return cluster.sh(manager, "set -e; worker=" + worker + "\n" + script).strip();
  }

  void start(String imageArchive) {
    sh(
        """
        python3 -c '%s' >/dev/null 2>&1 &
        mkdir -p /etc/docker
        echo '{"node-generic-resources": ["gpu=one", "ssd=3"]}' >/etc/docker/daemon.json
        """
            .formatted(REGISTRY));
    for (String node : List.of(manager, worker)) {
      cluster.script("start", "--docker", node).orFail();
      cluster.sh(node, "docker load -q -i " + imageArchive);
      if (meshd) {
        cluster.start(node);
      }
    }
    sh(
        """
        docker swarm init --advertise-addr %s
        docker network create -d overlay plain
        docker network create -d overlay --internal --attachable --label a=b --subnet 10.70.0.0/24 \
          --ip-range 10.70.0.0/25 --gateway 10.70.0.1 -o com.docker.network.driver.mtu=1300 tuned
        docker network create --config-only --subnet 10.71.0.0/24 settings
        docker network create -d bridge --scope swarm --attachable --config-from settings local
        """
            .formatted(Cluster.address(manager)));
    cluster.sh(worker, sh("docker swarm join-token worker | grep -e --token"));
  }

  /** Names the image by its ID, so that no Engine asks a registry. */
  void create(TaskCase one, String role) {
    sh(
        """
        image=$(docker image inspect -f '{{.Id}}' busybox)
        docker service create -d --no-resolve-image --name %s --constraint node.role==%s %s
        """
            .formatted(one.name(), role, one.create()));
    await(one.name(), one.before() + "/.*");
    sh("s=" + one.name() + "\n" + one.action());
  }

  void await(String service, String states) {
    CommandWait.await("%s is %s on %s".formatted(service, states, manager))
        .until(
            () -> tasks(service), all -> !all.isEmpty() && states(all.getFirst()).matches(states));
  }

  static String states(JsonNode task) {
    return task.at("/Status/State").asText() + "/" + task.path("DesiredState").asText();
  }

  /** The service's tasks as the API sends them, oldest first. */
  List<JsonNode> tasks(String service) {
    String request =
        "curl -fsSG --unix-socket %s --data-urlencode 'filters={\"service\":[\"%s\"]}' http://docker/tasks"
            .formatted(meshd ? "/run/meshd/meshd.sock" : "/run/docker.sock", service);
    try {
      return JSON.readTree(sh(request))
          .valueStream()
          .sorted(Comparator.comparing(task -> Instant.parse(task.path("CreatedAt").asText())))
          .toList();
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }
}
