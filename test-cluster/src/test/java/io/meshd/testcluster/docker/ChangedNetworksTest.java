package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.SharesCluster;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Deploys a stack file again after an edit of its networks, which the docker client ignores. */
@SharesCluster(SharesCluster.Shape.DOCKER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ChangedNetworksTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final String DEPLOY = "meshctl stack deploy -d --resolve-image never edited -c ";
  private static final String IPV6 = "driver_opts: {com.docker.network.enable_ipv6: 'true'}";

  private final Cluster cluster = Cluster.shared(ChangedNetworksTest.class);
  private final ProjectDirectory project = ProjectDirectory.create(cluster, "edited");

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void deployWarnsOfEachProtectionThatTheNetworkLacks() {
    assertEquals("", warnings("", ""));
    assumeTrue(project.run("n1", "docker stack config -c stack.yml").ok(), "needs Docker 23");
    if (LONG) {
      assertEquals("", warnings("labels: [io.meshd.default-policy=allow]", ""));

      String mistyped = warnings("labels: [meshd.default-policy=deny]", "");
      assertTrue(mistyped.contains("label meshd.default-policy has no effect"), mistyped);
    }

    String deny = "labels: [io.meshd.default-policy=deny]";
    String fix = "meshctl network update --default-policy deny edited_front";
    String both = warnings(deny, "internal: true, driver_opts: {encrypted: ''}");
    assertTrue(both.contains(fix), both);
    assertTrue(both.contains("edited-back differs from the file in internal, encrypted,"), both);

    for (String stdin : List.of("-", "/dev/stdin")) {
      ProjectDirectory.assertSays(
          project.run("n1", "cat stack.yml | " + DEPLOY + stdin),
          0,
          both,
          "Service edited_app is unchanged");
    }

    project.sh(fix);
    assertEquals("", warnings(deny, ""));
    // The comparison must not use up a file that can be read only once.
    project.sh("bash -c '" + DEPLOY + "<(cat stack.yml)'");

    if (LONG) {
      assertEquals("", warnings("name: edited-new, " + IPV6, ""));
      assertEquals("", warnings("name: edited-new, " + IPV6, ""));
      String removed = warnings("name: edited-new", "");
      assertTrue(removed.contains("keeps settings that the file lacks (IPv6)"), removed);
    }
  }

  private String warnings(String front, String back) {
    project.write(
        "stack.yml",
        """
      version: "3.8"
      services:
        app: {image: busybox, networks: [front, back], deploy: {replicas: 0}}
      networks:
        front: {%s}
        back: {name: edited-back, attachable: true, %s}
      """
            .formatted(front, back));
    CommandResult result = project.run("n1", DEPLOY + "stack.yml");
    result.orFail();
    return result.err().strip();
  }
}
