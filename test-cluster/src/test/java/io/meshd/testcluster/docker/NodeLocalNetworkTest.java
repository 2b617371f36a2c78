package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.StockCli;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Networks of the scope swarm that have a local driver of the Engine. */
@SharesCluster(SharesCluster.Shape.DOCKER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("newest-clients")
class NodeLocalNetworkTest {
  private final Cluster cluster = Cluster.shared(NodeLocalNetworkTest.class);
  private final StockCli stock = StockCli.all(cluster).getFirst();
  private final List<Process> plugins = new ArrayList<>();

  @AfterAll
  void down() {
    plugins.forEach(Process::destroyForcibly);
    cluster.close();
  }

  private String docker(String node, String line) {
    return stock.on(node, line.split(" ", -1)).orFail().strip();
  }

  private String meshctl(String line) {
    return cluster.meshctl(List.of(line.split(" ", -1))).strip();
  }

  private void awaitNoInstance(String node, String name) {
    CommandWait.await("the Engine of " + node + " has removed " + name)
        .until(() -> !cluster.engine(node, "network", "inspect", name).ok());
  }

  @Test
  void taskOfAWorkerIsOnTheLanByThatNodesConfiguration() {
    meshctl("network create -d macvlan --scope swarm --config-from lan-config lan");
    meshctl("network create beside");
    meshctl(
        "service create -d --no-resolve-image --name lan --stop-signal KILL --constraint node.hostname==n2 --restart-delay 1s"
            + " --network lan --network beside --hostname on-lan busybox httpd -f -p 80 -h /etc");
    CommandWait.await("the task names the missing network")
        .until(
            () -> meshctl("service ps --no-trunc lan"),
            tasks -> tasks.contains("does not exist on this node"));

    docker(
        "n2",
        "network create --config-only --subnet 10.99.0.0/24 --gateway 10.99.0.140 --ip-range 10.99.0.141/32 -o parent=eth0 lan-config");
    CommandWait.await("a client on the LAN reaches the task")
        .until(
            () ->
                cluster.run("client", "curl", "-sf", "-m", "1", "10.99.0.141/hostname").out()
                    + meshctl("service ps --no-trunc lan"),
            out -> out.startsWith("on-lan"));
    assertEquals(
        "macvlan swarm",
        docker("n2", "network ls --filter name=^lan$ --format {{.Driver}}{{println}}{{.Scope}}")
            .replace('\n', ' '));
    assertTrue(docker("n2", "network inspect lan").contains("10.99.0.141/24"));

    meshctl("service rm lan");
    meshctl("network rm lan beside");
    awaitNoInstance("n2", "lan");
    docker("n2", "network rm lan-config");
  }

  @Test
  void stackAndUsersContainersShareAnAttachableBridge() {
    String id = docker("n1", "network create -d bridge --scope swarm --attachable side_net");
    stock
        .shell(
            """
            docker stack deploy --resolve-image never -c - side <<END
            version: "3.8"
            networks: {net: {name: side_net, external: true}}
            services:
              web:
                image: busybox
                command: httpd -f -p 80 -h /etc
                hostname: on-bridge
                stop_signal: KILL
                networks: [net]
                deploy: {placement: {constraints: [node.hostname==n1]}}
            END""")
        .orFail();
    docker("n1", "run -d --name visitor --stop-signal KILL --network " + id + " busybox sleep 600");
    CommandWait.await("the container reaches the task by its name")
        .until(
            () ->
                stock
                    .on("n1", "exec", "visitor", "timeout", "5", "wget", "-qO-", "web/hostname")
                    .out(),
            "on-bridge"::equals);
    assertEquals(
        id, docker("n1", "inspect -f {{.NetworkSettings.Networks.side_net.NetworkID}} visitor"));

    docker("n1", "stack rm side");
    assertTrue(stock.refused("network", "rm", "side_net").contains("has active endpoints"));
    docker("n1", "rm -f visitor");
    docker("n2", "run -d --name visitor --network side_net busybox sleep 600");
    String refusal = stock.refused("network", "rm", "side_net");
    assertTrue(refusal.contains("is in use by container visitor on node n2"), refusal);
    docker("n2", "rm -f visitor");
    docker("n1", "network rm side_net");
    awaitNoInstance("n1", "side_net");
    awaitNoInstance("n2", "side_net");
  }

  /** An Engine cannot forget a plugin, so this needs a cluster that no other class uses. */
  @Test
  @LongTier
  void pluginOfGlobalScopeIsRefusedAndOneOfLocalScopeWorks() {
    String plugin =
        """
        import http.server, json, socketserver, sys
        class Calls(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                answer = {"Implements": ["NetworkDriver"], "Scope": sys.argv[1]}
                self.wfile.write(b"HTTP/1.0 200 OK\\r\\n\\r\\n" + json.dumps(answer).encode())
        socketserver.UnixStreamServer("/run/docker/plugins/%s-plugin.sock" % sys.argv[1], Calls).serve_forever()
        """;
    for (String scope : List.of("global", "local")) {
      plugins.add(
          cluster.background(
              cluster.state().resolve(scope + ".log"), "n1", "python3", "-c", plugin, scope));
      String socket = "/run/docker/plugins/" + scope + "-plugin.sock";
      CommandWait.await(socket).until(() -> cluster.run("n1", "test", "-S", socket).ok());
    }
    String refusal = stock.refused("network", "create", "-d", "global-plugin", "wide");
    assertTrue(refusal.contains("only on this node"), refusal);
    assertEquals("", docker("n1", "network ls -q --filter name=wide"));
    docker("n1", "network create -d local-plugin narrow");
    assertEquals("local", docker("n1", "network inspect -f {{.Scope}} narrow"));
    docker("n1", "network rm narrow");
  }
}
