package io.meshd.testcluster.faults;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharedCluster;
import io.meshd.testcluster.harness.Task;
import io.meshd.testcluster.harness.UserCertificates;
import java.util.List;
import java.util.regex.Pattern;

/** What repeats in the life of a cluster. Every round has new names, ports and addresses. */
final class SoakRound {
  /** The nodes that stay. n5 joins and vanishes in every round. */
  static final List<String> NODES = List.of("n1", "n2", "n3", "n4");

  static final String FLAGS =
      "--health-addr 0.0.0.0:7981 --metrics-addr 0.0.0.0:9323 --page-addr 0.0.0.0:7980 "
          + UserCertificates.FLAGS;

  private static final String STACK =
      """
      version: "3.8"
      services:
        web@:
          image: busybox
          command: httpd -f -h /etc
          init: true
          ports: ["10@:80", "11@:53/udp", {published: 12@, target: 80, mode: host},
                  "14@:80", "15@:80", "16@:80", "17@:80", "18@:80"]
          networks: {net: {aliases: [alias@]}, stay: {}}
          configs: [file]
          secrets: [file]
          labels: {label@: value@}
          healthcheck: {test: "true", interval: 1s}
          deploy:
            replicas: 2
            labels:
              label@: value@
              io.meshd.port.10@.allow: 10.99.0.0/24, 2001:db8:@::/48
              io.meshd.port.11@.client-address: preserve
              io.meshd.port.12@.allow: 2001:db8:@::/48
              io.meshd.port.14@.client-address: preserve
              io.meshd.port.15@.client-address: preserve-strict
              io.meshd.port.16@.client-address: proxy-v2
              io.meshd.port.17@.floating-ip: FLOATING
              io.meshd.port.18@.ip: 127.0.0.1
            placement: {constraints: [node.labels.containers == yes]}
        crash:
          image: busybox
          command: "false"
          networks: [net]
          deploy:
            restart_policy: {delay: 100ms, max_attempts: 2}
            placement: {constraints: [node.hostname == n4]}
        pending:
          image: busybox
          networks: [net]
          deploy: {placement: {constraints: [node.labels.label@ == missing]}}
      networks: {net: {attachable: true, driver_opts: {encrypted: ""}}, stay: {external: true}}
      configs: {file: {file: /etc/hostname}}
      secrets: {file: {file: /etc/hostname}}
      """;

  private static final String FROM_OUTSIDE =
      """
      get() { curl -sS -m 60 --interface $SOURCE -H 'Connection: close' "$@" >/dev/null; }
      nodes='10.99.0.[1-4]'
      ip addr replace $SOURCE/24 dev eth0
      get -f "http://$nodes:{8080,8081,10@}/hostname?[1-10]" "http://$nodes:9323/metrics"
      get "http://$nodes:7981/healthz{,/web,/stack@_web@,/missing@}?[1-3]"
      get "http://$nodes:7980/{,overview,missing@}"
      get -k "https://$nodes:2377/missing@"
      get -fk --cert "$TLS/cert.pem" --key "$TLS/key.pem" "https://$nodes:2376/info"
      for node in 1 2 3 4; do
        for port in 2376 2377 7946 7980 7981 8080 9323; do
          bash -c ": >/dev/tcp/10.99.0.$node/$port; echo half >/dev/tcp/10.99.0.$node/$port"
        done
        for port in 12@ 14@ 15@ 16@; do get -m 0.2 "http://10.99.0.$node:$port/" || true; done
        for port in 4789 7946 11@; do bash -c "echo x >/dev/udp/10.99.0.$node/$port"; done
      done
      """;

  private static final String HELD_CONNECTION =
      """
      timeout 60 bash -c 'exec 3<>/dev/tcp/10.99.0.2/8080
        until [ -e /run/meshd/connections/sockets.json ]; do sleep 0.2; done'
      """;

  private static final String FROM_TASK =
      """
      curl -fsS -m 60 -H 'Connection: close' 'http://{web,stack@_web@}/hostname?[1-20]'
      dig +time=1 +tries=1 tasks.web missing@ host@.test || true
      dig +tcp stack@_web@
      """;

  private static final String ON_MANAGER =
      """
      get() { curl -sS --unix-socket /run/meshd/meshd.sock "$@" >/dev/null; }
      get -f 'http://meshd/{info,swarm,nodes,services,tasks,networks,configs,containers/json}'
      get -f 'http://meshd/mesh/v1/{overview,stats,flows,drops,gossip,counters}'
      get 'http://meshd/{services,tasks,networks}/missing@'
      for stream in events 'services/stack@_web@/logs?follow=1&stdout=1' \\
          'services/web/logs?follow=1&stdout=1' 'mesh/v1/packets?src=stack@_web@.1&dst=web'; do
        get -m 1 "http://meshd/$stream" &
      done
      wait
      """;

  private final Cluster cluster;
  private final ServiceCommands services;
  private final UserCertificates certificates;
  private final NodeApi api;
  private final SoakData data;
  private final List<Task> servers;

  /** Has three digits, and stands for each @ in the scripts. */
  private int number = 100;

  SoakRound(Cluster cluster) {
    this.cluster = cluster;
    services = new ServiceCommands(cluster);
    api = new NodeApi(cluster.state(), "n1");
    data = new SoakData(cluster);
    certificates = UserCertificates.make(cluster);
    NODES.forEach(node -> certificates.install(cluster, node));
    // A frozen leader keeps its tasks, however long the election takes.
    meshctl("n1", "swarm update --dispatcher-heartbeat 60s");
    cluster.createNetwork("stay");
    services.create(
        "web",
        List.of(
            "--mode=global",
            "--network=stay",
            "--publish=8080:80",
            "--publish=published=8081,target=80,client-address=preserve"),
        "busybox",
        "httpd",
        "-f",
        "-h",
        "/etc");
    servers =
        services.awaitRunning("web", 5).stream()
            .filter(task -> NODES.contains(task.node()))
            .toList();
    meshctl("n1", "node update --label-add containers=yes n3");
    meshctl("n1", "node update --label-add containers=yes n4");
    vanish();
  }

  void work() {
    number++;
    String token = meshctl("n1", "swarm join-token -q --rotate worker").strip();
    String address = "10.99.0." + (110 + number % 70);
    sh("n5", "ip addr replace " + address + "/24 dev eth0");
    meshctl("n5", "swarm join --advertise-addr %s --token %s 10.99.0.1".formatted(address, token));
    sh(
        "n2",
        "docker -H unix:///run/meshd/meshd.sock stack deploy --resolve-image never -c - stack@ <<'END'\n"
            + STACK.replace("FLOATING", "10.99.0." + (180 + number % 70))
            + "END");
    meshctl(
        "n3",
        "service create -q --name job@ --runtime process --mode global-job --network stay true");
    services.awaitConverged(numbered("stack@_web@"), "web");
    await()
        .untilAsserted(
            () -> sh("client", "curl -fsS --fail-early -m 5 'http://10.99.0.[1-4]:10@/hostname'"));
    useEverything();
    data.work(number);
    meshctl("n1", "service update -d --label-add changed@ --publish-add 13@:80 stack@_web@");
    vanish();
    meshctl("n1", "service rm job@");
    sh("n2", "docker -H unix:///run/meshd/meshd.sock stack rm stack@");
    meshctl("n1", "swarm rotate-keys");
    for (String node : NODES) {
      await().until(() -> !cluster.run(node, "pgrep", "-f", "^/run/meshd/[c]onnections/").ok());
    }
    await().until(() -> api.get("/tasks").size() == NODES.size());
    await().untilAsserted(() -> assertEquals(List.of(), seriesOfRound()));
    await()
        .until(
            () ->
                NODES.stream()
                    .allMatch(node -> cluster.engine(node, "ps", "-aq").orFail().isBlank()));
    data.removeVolumes(number);
  }

  /** The metrics that name a port, floating address, service or network of this round. */
  private List<String> seriesOfRound() {
    return cluster
        .sh("client", "curl -fsS -m 60 'http://10.99.0.[1-4]:9323/metrics'")
        .lines()
        .filter(
            Pattern.compile(numbered("@/(tcp|udp)|stack@|job@|^meshd_floating.*address="))
                .asPredicate())
        .toList();
  }

  private void useEverything() {
    sh(
        "client",
        "SOURCE=10.99.0.%d TLS='%s'\n%s"
            .formatted(10 + number % 80, certificates.directory(), FROM_OUTSIDE));
    sh("n2", HELD_CONNECTION);
    servers.forEach(task -> services.sh(task, numbered("set -e\n" + FROM_TASK)));
    sh("n1", ON_MANAGER);
    sh("n2", ON_MANAGER);
    sh(
        "n4",
        "docker -H unix:///run/meshd/meshd.sock run --rm --name own@ --network stack@_net busybox true");
    meshctl("n2", "service access stack@_web@");
    meshctl("n2", "service run stack@_web@ true");
    await().untilAsserted(() -> meshctl("n1", "exec stack@_web@ true"));
    String report = cluster.meshctl("n1", "doctor").out();
    assertTrue(report.contains(numbered("stack@_pending")), report);
  }

  /** n5 goes without a word, and the operator removes its entry. */
  private void vanish() {
    cluster.cutNetwork("n5");
    meshctl("n5", "swarm leave");
    meshctl("n1", "node rm --force n5");
    cluster.healNetwork("n5");
  }

  /** The former leader keeps its process, and so whatever it has failed to free. */
  void changeLeader() {
    String leader = leader("n1");
    cluster.signal(leader, "STOP");
    try {
      await()
          .untilAsserted(() -> assertNotEquals(leader, leader(leader.equals("n1") ? "n2" : "n1")));
    } finally {
      cluster.signal(leader, "CONT");
    }
    cluster.awaitLeader(SharedCluster.NODES);
    await()
        .until(
            () -> meshctl("n1", "node ls --format {{.Status}}").lines().allMatch("Ready"::equals));
    await()
        .untilAsserted(
            () -> sh("client", "curl -fsS --fail-early 'http://10.99.0.[1-4]:7981/healthz'"));
  }

  private String leader(String asked) {
    return meshctl(asked, "node ls --format {{.ManagerStatus}}{{.Hostname}}")
        .replaceFirst("(?s).*Leader(n\\d).*", "$1");
  }

  private String meshctl(String node, String line) {
    return cluster.meshctl(node, numbered(line).split(" ", -1)).orFail();
  }

  private void sh(String node, String script) {
    cluster.sh(node, "set -e\n" + numbered(script));
  }

  private String numbered(String text) {
    return text.replaceAll("(?<![$])@", Integer.toString(number));
  }
}
