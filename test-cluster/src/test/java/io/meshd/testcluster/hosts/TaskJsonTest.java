package io.meshd.testcluster.hosts;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares the JSON of each {@link TaskCase}'s task, and the states of its successors, on meshd and
 * on a Docker Swarm. The differences must be exactly those of the table in
 * task-json-differences.txt.
 */
@Tag("newest-engine")
@LongTier
class TaskJsonTest {
  /** A successor may still be on its way to its state, but a real difference stays. */
  private static final Duration SETTLING = Duration.ofSeconds(15);

  private final List<Deviation> documented = Deviation.documented("task-json-differences.txt");
  private final List<Deviation> found = new ArrayList<>();

  @Test
  void tasksLookAsOnDockerSwarm() {
    try (Cluster cluster = Cluster.up(TaskJsonTest.class, "--nodes", "4", "--bare")) {
      String image = cluster.script("lib/docker-image", "busybox").orFail();
      Both<TaskSwarm> sides =
          new Both<>(
              new TaskSwarm(cluster, "n3", "n4", false), new TaskSwarm(cluster, "n1", "n2", true));
      sides.each(side -> side.start(image));
      sides.each(side -> TaskCase.ON_MANAGER.forEach(one -> side.create(one, "manager")));
      sides.each(side -> side.create(TaskCase.DRAINED, "worker"));
      compare(sides, TaskCase.ON_MANAGER);
      compare(sides, List.of(TaskCase.DRAINED));

      sides.each(
          side -> {
            side.sh("docker service rm drained; docker node update --availability active $worker");
            side.create(TaskCase.NODE_DOWN, "worker");
            cluster.cutPower(side.worker());
          });
      compare(sides, List.of(TaskCase.NODE_DOWN));
      sides.each(side -> side.sh("docker node rm -f $worker"));
      settle(() -> differences(sides, "node-removed", TaskCase.NODE_DOWN).toList());
    } finally {
      found.forEach(System.out::println);
    }
    assertEquals("", lines(found.stream().filter(one -> !isDocumented(one))), "not documented");
    assertEquals(
        "",
        lines(documented.stream().filter(row -> found.stream().noneMatch(row::covers))),
        "documented, but the same on both sides");
  }

  private void compare(Both<TaskSwarm> sides, List<TaskCase> cases) {
    sides.each(side -> cases.forEach(one -> side.await(one.name(), one.after())));
    settle(() -> cases.stream().flatMap(one -> differences(sides, one.name(), one)).toList());
  }

  private void settle(Supplier<List<Deviation>> differences) {
    try {
      found.addAll(
          CommandWait.await()
              .atMost(SETTLING)
              .until(differences::get, all -> all.stream().allMatch(this::isDocumented)));
    } catch (ConditionTimeoutException _) {
      found.addAll(differences.get());
    }
  }

  private static Stream<Deviation> differences(Both<TaskSwarm> sides, String name, TaskCase one) {
    Both<List<JsonNode>> tasks = sides.map(side -> side.tasks(one.name()));
    Both<String> next =
        tasks.map(all -> all.stream().skip(1).map(TaskSwarm::states).findFirst().orElse("none"));
    Both<JsonNode> first =
        tasks.map(all -> all.isEmpty() ? MissingNode.getInstance() : all.getFirst());
    return Stream.concat(
            fields(name, first.swarm(), first.meshd()),
            Stream.of(new Deviation(name + "/successor", next.swarm(), next.meshd())))
        .filter(field -> !field.swarm().equals(field.meshd()));
  }

  /** Pairs the values, as deep as both sides have the same structure. */
  private static Stream<Deviation> fields(String path, JsonNode swarm, JsonNode meshd) {
    if (swarm.isMissingNode() && meshd.isContainerNode() && meshd.isEmpty()) {
      return Stream.empty(); // clients read an empty value like an omitted one
    }
    if (swarm.isObject() && meshd.isObject()) {
      Set<String> names = new TreeSet<>();
      swarm.fieldNames().forEachRemaining(names::add);
      meshd.fieldNames().forEachRemaining(names::add);
      return names.stream()
          .flatMap(name -> fields(path + "/" + name, swarm.path(name), meshd.path(name)));
    }
    if (swarm.isArray() && meshd.isArray()) {
      return IntStream.range(0, Math.max(swarm.size(), meshd.size()))
          .boxed()
          .flatMap(i -> fields(path + "/" + i, swarm.path(i), meshd.path(i)));
    }
    return Stream.of(new Deviation(path, text(path, swarm), text(path, meshd)));
  }

  /** The value, with placeholders for what differs from run to run. */
  private static String text(String path, JsonNode value) {
    if (value.isMissingNode() || value.isNull()) {
      return "none";
    }
    return path.matches(".*(/Version/Index|/PID|vxlanid_list)") && value.asLong() > 0
        ? "NUMBER"
        : value
            .toString()
            .replaceAll("\\b[0-9a-f]{64}\\b", "HASH")
            .replaceAll("\\b[0-9a-z]{25}\\b", "ID")
            .replaceAll("2[0-9-]{9}T[0-9:.]+Z", "TIME")
            .replaceAll("\\.[1-9]\\d*/24", ".HOST/24");
  }

  private boolean isDocumented(Deviation deviation) {
    return documented.stream().anyMatch(row -> row.covers(deviation));
  }

  private static String lines(Stream<Deviation> deviations) {
    return deviations.map(one -> "\n" + one).collect(Collectors.joining());
  }
}
