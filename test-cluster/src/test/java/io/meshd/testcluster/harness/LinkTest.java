package io.meshd.testcluster.harness;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** {@code test-cluster/link}. A busy machine only adds time, so the tests assert lower bounds. */
final class LinkTest {
  private static Cluster cluster;

  @BeforeAll
  static void up() {
    cluster = Cluster.up(LinkTest.class, "--nodes", "3", "--bare");
  }

  @AfterAll
  static void down() {
    cluster.close();
  }

  /** Pings once, and returns the round trip in milliseconds. */
  private static double roundTrip(Cluster cluster, String from, String address, String options) {
    String report = cluster.sh(from, "ping -n -c 1 -W 60 " + options + " " + address);
    return Double.parseDouble(report.replaceFirst("(?s).*mdev = ([0-9.]+)/.*", "$1"));
  }

  private static double roundTrip(String from, String to) {
    return roundTrip(cluster, from, Cluster.address(to), "");
  }

  @Test
  void linkDelaysFramesAlsoAfterPowerCut() {
    cluster.link("n2", "rtt=100 jitter=5");
    assertTrue(roundTrip("n1", "n2") >= 100);

    cluster.cutPower("n2");
    cluster.script("start", "--power", "n2").orFail();

    assertTrue(roundTrip("n2", "n1") >= 100);
  }

  @Test
  void lossSparesTheSiteItselfAndEndsWithNewSettings() {
    cluster.link("n2,n3", "loss=100");
    long lost = cluster.linkCounter("n2", "up_lost");

    roundTrip("n3", "n2");
    assertFalse(cluster.run("n3", "ping", "-c", "1", "-W", "0.3", Cluster.address("n1")).ok());
    await().until(() -> cluster.linkCounter("n2", "up_lost") > lost);

    cluster.link("n2", "");
    roundTrip("n1", "n3");
  }

  @Test
  void rateDelaysFramesAndFullQueueDropsThem() {
    cluster.link("n2", "up=0.8");
    long bytes = cluster.linkCounter("n2", "up_bytes");
    assertTrue(roundTrip(cluster, "n2", Cluster.address("n1"), "-s 20000") >= 200);
    assertTrue(cluster.linkCounter("n2", "up_bytes") >= bytes + 20_000);

    cluster.link("n2", "down=0.01 queue=3");
    cluster.run("n1", "ping", "-c", "1", "-W", "0.1", "-s", "20000", Cluster.address("n2"));
    await().until(() -> cluster.linkCounter("n2", "down_queue_drops") > 0);
    assertEquals(0, cluster.linkCounter("n2", "down_overruns"));
  }

  @Test
  void clientReachesNodesOverIpv6() {
    try (Cluster ipv6 = Cluster.up("LinkTest-ipv6", "--nodes", "1", "--bare", "--ipv6")) {
      ipv6.link("client", "rtt=50");

      assertTrue(roundTrip(ipv6, "client", "fd00:99::1", "") >= 50);
    }
  }

  @Test
  void badSettingsAreRefusedByName() {
    assertEquals(
        "link: unknown setting: delay=5 (there are: rtt jitter loss up down queue)",
        cluster.script("link", "n1", "delay=5").err());
    assertEquals(
        "link: loss takes a number from 0 to 100, without a unit: loss=5%",
        cluster.script("link", "n1", "loss=5%").err());
    assertEquals("link: there is no link named n1", cluster.script("link", "--stats", "n1").err());
  }
}
