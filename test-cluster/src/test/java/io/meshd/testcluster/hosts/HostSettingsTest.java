package io.meshd.testcluster.hosts;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.hosts.ProbeStack.Service;
import io.meshd.testcluster.hosts.ProbeStack.Stop;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * For each {@link HostProfile}, runs the same services on meshd and on a Docker Swarm, and compares
 * what their tasks see. The differences must be exactly those of the table in
 * task-view-differences.txt. {@code -Dmeshd.profiles=REGEX} selects profiles.
 */
@Tag("newest-engine")
@LongTier
class HostSettingsTest {
  /** A busy machine can make a probe time out, but a real difference shows every time. */
  private static final int ATTEMPTS = 3;

  private final List<Deviation> documented = Deviation.documented("task-view-differences.txt");
  private final List<Deviation> found = new ArrayList<>();
  private int compared;

  @TestFactory
  Stream<DynamicTest> tasksSeeWhatTheySeeOnDockerSwarm() {
    return Stream.concat(
        HostProfile.ALL.stream()
            .filter(profile -> profile.name().matches(System.getProperty("meshd.profiles", ".*")))
            .map(profile -> dynamicTest(profile.name(), () -> compare(profile))),
        Stream.of(dynamicTest("every documented difference occurs", this::checkDocumented)));
  }

  private void compare(HostProfile profile) {
    List<Deviation> all = new ArrayList<>();
    try (Cluster cluster = Cluster.up("hosts-" + profile.name(), "--nodes", "2", "--bare")) {
      OutsideWorld.start(cluster);
      String image =
          cluster.script("lib/docker-image", "probe", "dig", "getent", OutsideWorld.PROBE).orFail();
      Both<ProbedHost> hosts =
          new Both<>(new ProbedHost(cluster, "n2", false), new ProbedHost(cluster, "n1", true));
      Both<ViewProbe> views =
          hosts.map(
              host -> {
                host.start(profile, image);
                host.deploy(profile);
                return new ViewProbe(host);
              });
      await("the probe works").until(() -> views.swarm().facts("plain"), HostSettingsTest::works);
      for (Service service : profile.services()) {
        all.addAll(compareViews(profile, service, views));
      }
      profile.services().stream()
          .filter(service -> service.stop() != Stop.NONE)
          .sorted(Comparator.comparing(Service::stop))
          .forEach(one -> all.addAll(diff(profile, one, hosts.map(h -> StopProbe.facts(h, one)))));
    } finally {
      all.forEach(System.out::println);
    }
    found.addAll(all);
    compared++;
    assertEquals("", lines(all.stream().filter(one -> !isDocumented(one))), "not documented");
  }

  /** Two probes that see nothing would agree too. */
  private static boolean works(Map<String, String> facts) {
    return "plain@front".equals(facts.get("connect peer"))
        && "A 192.0.2.10, NOERROR".equals(facts.get("dns A example.test"));
  }

  private List<Deviation> compareViews(
      HostProfile profile, Service service, Both<ViewProbe> views) {
    for (int attempt = 1; ; attempt++) {
      List<Deviation> all = diff(profile, service, views.map(view -> view.facts(service.name())));
      if (attempt == ATTEMPTS || all.stream().allMatch(this::isDocumented)) {
        return all;
      }
    }
  }

  private static List<Deviation> diff(
      HostProfile profile, Service service, Both<? extends Map<String, String>> facts) {
    return Deviation.between(profile.name() + "/" + service.name(), facts.swarm(), facts.meshd());
  }

  private boolean isDocumented(Deviation deviation) {
    return documented.stream().anyMatch(row -> row.covers(deviation));
  }

  private void checkDocumented() {
    assumeTrue(compared == HostProfile.ALL.size(), "needs the results of all profiles");
    assertEquals(
        "",
        lines(documented.stream().filter(row -> found.stream().noneMatch(row::covers))),
        "documented, but the same on both sides");
  }

  private static String lines(Stream<Deviation> deviations) {
    return deviations.map(one -> "\n" + one).collect(Collectors.joining());
  }
}
