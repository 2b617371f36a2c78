package io.meshd.testcluster.docker;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.ForwardedPorts;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.StockCli;
import io.meshd.testcluster.harness.UserCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Docker's client, meshctl and curl on another host use the API over TCP of n1. In the long form n1
 * has a Docker Engine, and forwards to a leader of the previous release.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TcpClientsTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final String N1 = Cluster.address("n1");

  private final Cluster cluster =
      Cluster.up(
          TcpClientsTest.class,
          (LONG ? "--bare --nodes 2 --docker" : "--bare --nodes 1").split(" ", -1));
  private final UserCertificates certificates = UserCertificates.make(cluster);

  @BeforeAll
  void start() throws IOException {
    if (LONG) {
      cluster.startReleased("n2", "previous");
    }
    Files.writeString(cluster.state().resolve("flags"), UserCertificates.FLAGS);
    cluster.start("n1");
    await().until(() -> log("n1").contains("/run/tls/ca.pem cannot be read: no such file"));
    certificates.install(cluster, "n1");
    await().until(() -> log("n1").contains("the API listens on"));
    if (LONG) {
      String leader = Cluster.address("n2");
      cluster.sh("n2", "meshctl swarm init --advertise-addr " + leader);
      String token = cluster.sh("n2", "meshctl swarm join-token -q manager").strip();
      sh("docker swarm join --advertise-addr %s --token %s %s".formatted(N1, token, leader));
    } else {
      sh("docker swarm init --advertise-addr " + N1);
    }
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  private String log(String node) throws IOException {
    return Files.readString(cluster.state().resolve(node).resolve("meshd.log"));
  }

  private CommandResult run(String script) {
    String docker =
        "docker() { %s \"$@\"; }\n".formatted(StockCli.all(cluster).getFirst().program());
    String directory = "cd '%s'\n".formatted(certificates.directory());
    return cluster.run(
        "client", "sh", "-c", certificates.exports("n1") + docker + directory + script);
  }

  private String sh(String script) {
    return run(script).orFail().strip();
  }

  private void awaitAllConnectionsClosed() {
    await().until(() -> cluster.sh("n1", "ss -Htnp sport = :2376"), all -> !all.contains("pid="));
  }

  @Test
  void deploysStackAndUsesItsStreams() throws IOException {
    sh(
        """
        docker stack deploy --resolve-image never -c - shop <<END
        version: "3.8"
        services:
          talk:
            image: process
            command: [sh, -c, "while echo hello; do sleep 0.2; done"]
            deploy: {placement: {constraints: [node.hostname == n1]}}
        END
        """);
    String task = await().until(() -> sh("docker ps -qf name=shop_talk"), id -> !id.isEmpty());
    String sum = sh("head -c 1000000 /dev/urandom >data; sha256sum <data");
    assertEquals(sum, sh("docker exec -i %s sha256sum <data".formatted(task)));
    assertEquals(sum, sh("meshctl exec -i %s cat <data | sha256sum".formatted(task)));
    assertForwardsPort(sum);
    assertEquals("hello", sh("docker service logs -f --raw --tail 0 shop_talk | head -n1"));
    assertTrue(sh("docker events --since 1 --until 0s -f type=service").contains("shop_talk"));
    awaitAllConnectionsClosed();

    String line = LONG ? "audit: forwarded " : "audit: accepted ";
    await()
        .until(
            () -> log("n1").lines().filter(one -> one.contains(line)).toList(),
            lines ->
                lines.stream()
                    .filter(one -> one.contains("verb=create kind=service name=shop_talk"))
                    .anyMatch(one -> one.contains(UserCertificates.AUDITED)));
  }

  private void assertForwardsPort(String sumOfData) throws IOException {
    sh("meshctl exec -d shop_talk socat -t 120 TCP-LISTEN:7000,bind=127.0.0.1 EXEC:sha256sum");
    await().until(() -> sh("meshctl exec shop_talk ss -Htln").contains(":7000"));
    String forward = certificates.exports("n1") + "exec meshctl port-forward shop_talk 7000";
    try (ForwardedPorts _ = ForwardedPorts.start(cluster, "client", forward)) {
      assertEquals(sumOfData, sh("socat -t 120 - TCP:127.0.0.1:7000 <data"));
    }
  }

  @Test
  void clientsFindTheirFilesInContextAndHome() {
    assertEquals(
        "active",
        sh(
            """
            docker context create ci >/dev/null \
              --docker host=$DOCKER_HOST,ca=ca.pem,cert=cert.pem,key=key.pem
            unset DOCKER_HOST DOCKER_CERT_PATH DOCKER_TLS_VERIFY
            docker --context ci info -f '{{.Swarm.LocalNodeState}}'
            """));
    assertEquals(
        "active",
        sh(
            """
            mkdir -p home/.docker; cp ca.pem home/.docker
            openssl req -new -newkey ed25519 -nodes -keyout home/.docker/key.pem -subj /CN=me |
              openssl x509 -req -CA ca.pem -CAkey ca-key.pem -set_serial 2 -out home/.docker/cert.pem
            unset DOCKER_CERT_PATH DOCKER_CONFIG
            HOME=$PWD/home DOCKER_HOST=unix://$PWD/none meshctl info -f '{{.Swarm.LocalNodeState}}'
            """));
  }

  @Test
  void serviceCannotPublishThePort() {
    // The leader skips a node that does not respond within a second.
    String create =
        "meshctl service create -d --name taken -p 2376:80 --replicas 0 --runtime process sleep 1"
            + " && meshctl service rm taken";
    await()
        .until(
            () -> cluster.run("n1", "sh", "-c", create).err(),
            error -> error.contains("2376/tcp on node n1 is already in use by meshd (api-addr)"));
  }

  @Test
  void meshctlVerifiesTheServer() {
    CommandResult otherName =
        cluster.run(
            "n1", "sh", "-c", certificates.exports("n1") + "meshctl -H tcp://127.0.0.1 node ls");
    assertTrue(otherName.err().contains("matching IP address 127.0.0.1"), otherName.err());
    sh("mkdir other; cp cert.pem key.pem other; cp cert.pem other/ca.pem");
    String error = run("DOCKER_CERT_PATH=other meshctl node ls").err();
    assertTrue(error.contains("its certificate is not signed by a CA in other/ca.pem"), error);
  }

  @Test
  void meshctlSaysThatItsCertificateIsRefused() {
    sh("mkdir own; cp ca.pem own; cp server-cert.pem own/cert.pem; cp server-key.pem own/key.pem");
    // The server waits only briefly for the client to read the alert.
    await()
        .until(
            () -> run("DOCKER_CERT_PATH=own meshctl node ls").err(),
            error -> error.contains("it refused the client certificate"));
  }

  @Test
  void refusesClientsWithoutCertificateOfTheCa() {
    String curl =
        "curl -q -sSf --noproxy '*' --cacert /run/tls/ca.pem https://%s:2376/_ping ".formatted(N1);
    for (String version : List.of("--tlsv1.3", "--tls-max 1.2")) {
      String own = " --cert /run/tls/cert.pem --key /run/tls/key.pem";
      assertEquals("OK", cluster.sh("n1", curl + version + own));
      cluster.sh("n1", "! " + curl + version);
      cluster.sh("n1", "! " + curl + version + " --cert /var/lib/meshd/node.pem");
    }
    cluster.sh("n1", "! " + curl.replace("https", "http"));
    await().until(() -> cluster.counter("n1", "api.refused.certificate-missing") >= 2);
    await().until(() -> cluster.counter("n1", "api.refused.certificate-foreign") >= 2);
    await().until(() -> cluster.counter("n1", "api.refused.not-tls") >= 1);
  }

  @Test
  @LongTier
  void relaysToTheEngine() {
    String sum = sh("head -c 10000000 /dev/urandom >big; sha256sum <big");
    assertEquals(sum, sh("docker run --rm -i busybox cat <big | sha256sum"));
    sh("docker run -d --name theirs busybox sleep 1000000");
    assertEquals(sum, sh("docker exec -i theirs sha256sum <big"));
    assertEquals(
        sum, sh("docker cp big theirs:/big && docker cp theirs:/big - | tar xO | sha256sum"));
    assertEquals(4, run("docker exec theirs sh -c 'exit 4'").exitCode());
    sh("docker rm -f theirs");
    awaitAllConnectionsClosed();
  }

  @Test
  @LongTier
  void doesNotRespondOnFloatingAddress() {
    String floating = N1.replaceFirst("\\d+$", "50");
    sh(
        ("meshctl service create -d --name web --runtime process -p 8080:80"
                + " --constraint node.hostname==n1 --label io.meshd.floating-constraints=node.hostname==n1"
                + " --label io.meshd.port.8080.floating-ip=%s %s 80")
            .formatted(floating, Cluster.pageServer()));
    String connect = "timeout 5 bash -c 'exec 3<>/dev/tcp/%s/%d'";
    await().until(() -> run(connect.formatted(floating, 8080)).ok());
    assertFalse(run(connect.formatted(floating, 2376)).ok());
    sh(connect.formatted(N1, 2376));
  }

  @Test
  @LongTier
  void doctorReportsBrokenRenewal() {
    cluster.sh("n1", "cp /run/tls/key.pem /run/tls/server-key.pem");
    String doctor = "meshctl doctor --local --format json";
    await().until(() -> run(doctor).out(), text -> text.contains("tcp_api_failing"));
    cluster.sh(
        "n1",
        "openssl pkey -in '%s/server-key.pem' -out /run/tls/server-key.pem"
            .formatted(certificates.directory()));
    await().until(() -> run(doctor).out(), text -> text.contains("listening on TCP 2376"));
  }
}
