package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.meshd.api.ApiVersion;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.StockCli;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Settings that Docker has gained since API 1.45, beside whichever Engine the cluster has. */
@SharesCluster(SharesCluster.Shape.DOCKER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NewerEngineTest {
  private static final String OPTION = ",driver-opt=com.docker.network.endpoint.";

  private final Cluster cluster = Cluster.shared(NewerEngineTest.class);
  private final StockCli stock = StockCli.all(cluster).getFirst();
  private final String api =
      cluster.engine("n1", "version", "-f", "{{.Server.APIVersion}}").orFail().strip();

  @AfterAll
  void down() {
    cluster.close();
  }

  private String docker(String line) {
    return stock.docker(line.split(" ", -1)).strip();
  }

  private String meshctl(String line) {
    return cluster.meshctl(List.of(line.split(" ", -1))).strip();
  }

  @Test
  void offersTheEnginesOwnVersion() {
    assertEquals(ApiVersion.lower(api, "1.55"), docker("version -f {{.Server.APIVersion}}"));
  }

  @Test
  void taskGetsItsSettingsOrSaysWhyItWaits() {
    meshctl("network create --subnet 10.61.0.0/24 tuned");
    meshctl(
        "service create -d --no-resolve-image --name tuned --stop-signal KILL --constraint node.hostname==n1 --limit-memory 32m --memory-swap 16m"
            + " --mount type=image,src=busybox,dst=/image,image-subpath=bin --network name=tuned"
            + OPTION
            + "sysctls=net.ipv4.conf.IFNAME.log_martians=1 busybox sleep 600");
    String usage =
        cluster.meshctl(List.of("network", "inspect", "-f", "{{json .Status}}", "tuned"));
    assertTrue(usage.contains("\"10.61.0.0/24\":{\"IPsInUse\":"), usage);
    boolean old = ApiVersion.isBefore(api, "1.48");
    String expected = old ? "Docker Engine too old for image mounts" : " Running ";
    CommandWait.await(expected)
        .until(
            () -> meshctl("service ps --no-trunc --format {{.Error}}{{.CurrentState}} tuned"),
            tasks -> (" " + tasks).contains(expected));
    if (!old) {
      String task = docker("ps -q --filter name=tuned.1");
      assertEquals("/image/httpd", docker("exec " + task + " ls /image/httpd"));
      assertEquals("1", docker("exec " + task + " cat /proc/sys/net/ipv4/conf/eth0/log_martians"));
    }
    meshctl("service rm tuned");
    meshctl("network rm tuned");
  }

  @Test
  void containerOnAnOverlayHasItsInterfaceNameAndGatewayPriority() {
    assumeFalse(ApiVersion.isBefore(api, "1.48"), "needs Engine 28, which verify --long downloads");
    meshctl("network create --attachable --ipv6 --subnet 10.62.0.0/24 named");
    docker(
        "run -d --name renamed --stop-signal KILL --network name=named,gw-priority=7"
            + OPTION
            + "ifname=back busybox sleep 600");
    assertEquals("7", docker("inspect -f {{.NetworkSettings.Networks.named.GwPriority}} renamed"));
    String device = docker("exec renamed ip address show dev back");
    assertTrue(device.contains("inet 10.62.0.") && device.contains("inet6 fd"), device);
    assertTrue(docker("exec renamed ip route get 169.254.53.53").contains("dev back"));
    // Its first command already finds the name.
    docker(
        "run --rm --network name=named"
            + OPTION
            + "ifname=front busybox ping -c 1 -w 30 -I front renamed");
    docker("rm -f renamed");
    CommandWait.await("the network is free")
        .until(() -> stock.on("n1", "network", "rm", "named").ok());
  }
}
