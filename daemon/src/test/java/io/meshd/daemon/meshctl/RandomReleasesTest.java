package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.state.ServiceSpecs;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs random deploys, interrupted deploys, scaling, forced updates, edits, stops and rollbacks.
 * After exit code 0, every service runs the version that the command promised, and no migration was
 * cut short. The expectations come from the commands, and from the versions that the specs had
 * before and after each, never from what meshd stores for a rollback.
 *
 * <p>Even seeds use a Compose project. {@code -Dmeshd.sequence=S} repeats one sequence.
 */
@Tag("slow")
class RandomReleasesTest extends ComposeOnSimulation {
  private static final List<String> SERVICES = List.of("api", "db", "web", "worker");
  private static final int STEPS = 14;
  private static final int MIGRATION_SECONDS = 20;

  private final List<String> story = new ArrayList<>();
  private Random random = new Random(0);
  private boolean project;

  /** The versions in the files, also the migration's. */
  private final Map<String, Integer> file = new TreeMap<>();

  /** The version before the last deploy, of each service that it has changed. */
  private final Map<String, Integer> undo = new HashMap<>();

  private final Set<String> edited = new HashSet<>();
  private final Map<String, Long> scaled = new HashMap<>();
  private final Set<String> undone = new HashSet<>();

  /** The files of the last deploy. */
  private Map<String, Integer> lastFile = Map.of();

  /** When each running attempt of the migration was first seen. */
  private final Map<String, Instant> attempts = new HashMap<>();

  private boolean watching = true;

  static LongStream sequences() {
    Long one = Long.getLong("meshd.sequence");
    return one != null
        ? LongStream.of(one)
        : LongStream.rangeClosed(1, Boolean.getBoolean("meshd.long") ? 40 : 2);
  }

  @ParameterizedTest
  @MethodSource("sequences")
  void exitCodeZeroKeepsThePromise(long sequence) {
    random = new Random(sequence * 0x9E3779B97F4A7C15L);
    project = sequence % 2 == 0;
    SERVICES.forEach(name -> file.put(name, 1));
    file.put("migrate", 1);
    try {
      send("").orFail();
      watchMigration();
      for (int i = 0; i < STEPS; i++) {
        step();
        pass(random.nextInt(3) * 6);
      }
    } catch (AssertionError e) {
      throw new AssertionError(
          "-Dmeshd.sequence=%d: %s%n%s".formatted(sequence, e, String.join("\n", story)), e);
    } finally {
      watching = false;
      pass(2);
    }
  }

  private void step() {
    String name = SERVICES.get(random.nextInt(SERVICES.size()));
    switch (random.nextInt(12)) {
      case 0, 1, 2 -> {
        file.replaceAll((_, version) -> random.nextBoolean() ? version + 1 : version);
        release(random.nextBoolean() ? "" : "--timeout " + (1 + random.nextInt(15)) + "s");
      }
      case 3, 4 -> release("");
      case 5 -> {
        long count = random.nextInt(4);
        if (!name.equals("db") && count != replicas(name)) {
          command("service scale -d s_%s=%d".formatted(name, count)).orFail();
          scaled.put(name, count);
        }
      }
      case 6 -> command("service update -d --force s_" + name).orFail();
      case 7 -> {
        command("service update -d --label-add edit=%d s_%s".formatted(story.size(), name))
            .orFail();
        edited.add(name);
      }
      case 8 -> command("stack stop s " + (name.equals("db") ? "web" : name)).orFail();
      default -> rollBack();
    }
  }

  private MeshctlResult command(String line) {
    return noted(run(line));
  }

  private MeshctlResult noted(MeshctlResult result) {
    story.add("%s %s: exit %d, %s".formatted(result.line(), file, result.exitCode(), result.err()));
    return result;
  }

  private MeshctlResult send(String flags) {
    String text =
        project
            ? """
              api: {command: [v%d], depends_on: {db: {}, migrate: {condition: service_completed_successfully}}, deploy: {replicas: 2}}
              db: {command: [v%d, start=3s]}
              migrate: {command: [v%d, run=%ds], depends_on: {db: {}}}
              web: {command: [v%d], deploy: {replicas: 2}}
              worker: {command: [v%d], depends_on: {migrate: {condition: service_completed_successfully}}}
              """
            : """
              api: {Script: v%d, Labels: {io.meshd.wait-for: 'db, migrate'}, Mode: {Replicated: {Replicas: 2}}}
              db: {Script: v%d start=3s}
              migrate: {Script: v%d run=%ds, Labels: {io.meshd.wait-for: db}, Mode: {ReplicatedJob: {}}, TaskTemplate: {RestartPolicy: {Condition: none}}}
              web: {Script: v%d, Mode: {Replicated: {Replicas: 2}}}
              worker: {Script: v%d, Labels: {io.meshd.wait-for: migrate}}
              """;
    String filled =
        text.formatted(
            file.get("api"),
            file.get("db"),
            file.get("migrate"),
            MIGRATION_SECONDS,
            file.get("web"),
            file.get("worker"));
    return noted(project ? compose(filled, flags) : deploy(filled, flags));
  }

  private void release(String flags) {
    Map<String, Integer> before = new HashMap<>();
    SERVICES.forEach(name -> before.put(name, version(name)));

    Set<String> labelled = new HashSet<>(SERVICES);
    labelled.removeIf(name -> !hasEdit(name));
    boolean differs =
        !labelled.isEmpty()
            || spec("s_migrate").at("/Mode/ReplicatedJob/TotalCompletions").asLong(1) == 0
            || file.keySet().stream().anyMatch(name -> file.getOrDefault(name, 0) != version(name));
    MeshctlResult result = send(flags);
    assertTrue(result.exitCode() == 0 || !flags.isEmpty(), result::toString);
    before
        .keySet()
        .removeIf(
            name ->
                Objects.equals(before.get(name), version(name))
                    && !(labelled.contains(name) && !hasEdit(name)));
    boolean repeats = file.equals(lastFile);
    if (!repeats && differs) {
      undo.clear();
    }
    lastFile = Map.copyOf(file);
    // A repetition that overwrites an edit leaves that service's rollback to a person.
    before.keySet().removeIf(name -> repeats && undo.containsKey(name) && edited.contains(name));
    undo.putAll(before);
    before.keySet().forEach(edited::remove);
    before.keySet().forEach(undone::remove);
    scaled.entrySet().removeIf(one -> before.containsKey(one.getKey()));
    scaled.entrySet().removeIf(one -> one.getValue() != replicas(one.getKey()));
    if (result.exitCode() == 0) {
      SERVICES.forEach(name -> assertRuns(name, file.getOrDefault(name, 0), ofFile(name)));
    }
  }

  private void rollBack() {
    Map<String, Integer> expected = new HashMap<>();
    Set<String> stopped = new HashSet<>();
    for (String name : SERVICES) {
      boolean restored = undo.containsKey(name) && !edited.contains(name);
      expected.put(name, restored ? undo.getOrDefault(name, 0) : version(name));
      if (isStopped(name)) {
        stopped.add(name);
      }
    }
    MeshctlResult result = command("stack rollback s");

    SERVICES.forEach(name -> assertEquals(expected.get(name), version(name), name));
    stopped.forEach(name -> assertTrue(isStopped(name) && result.err().contains(name), name));
    scaled.forEach((name, count) -> assertEquals(count, replicas(name), name));
    boolean blocked = !Collections.disjoint(edited, undo.keySet());
    assertEquals(blocked ? 1 : 0, result.exitCode(), result::toString);
    for (String name : undo.keySet()) {
      if (!edited.contains(name)) {
        assertTrue(replicas(name) > 0 || scaled.containsKey(name), name + " is back at 0 replicas");
        if (!stopped.contains(name) && undone.add(name)) {
          assertRuns(name, undo.getOrDefault(name, 0), replicas(name));
        }
      }
    }
  }

  /** A deploy does not wait for surplus replicas, which may still be stopping. */
  private void assertRuns(String name, int version, long count) {
    assertEquals(
        Collections.nCopies((int) count, "v" + version),
        simulation.tasks(task -> task.serviceName().equals("s_" + name) && task.running()).stream()
            .map(task -> Objects.requireNonNull(task.spec().containerSpec().args()).getFirst())
            .map(script -> script.split(" ", 2)[0])
            .toList(),
        name);
  }

  private static long ofFile(String name) {
    return name.equals("api") || name.equals("web") ? 2 : 1;
  }

  private int version(String name) {
    String first = spec("s_" + name).at("/TaskTemplate/ContainerSpec/Args/0").asText();
    return Integer.parseInt(first.split(" ", 2)[0].substring(1));
  }

  private long replicas(String name) {
    return ServiceSpecs.replicas(machine.service("s_" + name).spec());
  }

  private Map<String, String> labels(String name) {
    return Objects.requireNonNull(machine.service("s_" + name).spec().labels());
  }

  private boolean hasEdit(String name) {
    return labels(name).containsKey("edit");
  }

  private boolean isStopped(String name) {
    return labels(name).containsKey(ComposeLabels.STOPPED)
        || labels(name).containsKey(ComposeLabels.STOPPED_FOR);
  }

  /** Checks each second that an attempt has ended only at its time. */
  private void watchMigration() {
    List<String> running = running("s_migrate");
    running.forEach(id -> attempts.putIfAbsent(id, simulation.now()));
    for (String id : List.copyOf(attempts.keySet())) {
      if (!running.contains(id)) {
        long ran = Duration.between(attempts.remove(id), simulation.now()).toSeconds();
        assertTrue(ran >= MIGRATION_SECONDS - 2, "a migration was cut short after " + ran + " s");
      }
    }
    if (watching) {
      after(1, this::watchMigration);
    }
  }
}
