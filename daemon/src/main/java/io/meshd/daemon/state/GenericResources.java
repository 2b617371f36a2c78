package io.meshd.daemon.state;

import io.meshd.api.Nodes;
import io.meshd.api.Services;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Things of a node that only its users understand, such as GPUs. A node has a number of them or
 * names them; a task reserves a number, and learns which ones it got from its environment. An
 * Engine has them from its option {@code node-generic-resources}.
 */
public final class GenericResources {
  /** Engine label with a node's resources: {@code gpu=UUID1,gpu=UUID2,ssd=3}. */
  public static final String LABEL = "meshd.generic-resources";

  private GenericResources() {}

  /** How many of each kind a task reserves. */
  public static SortedMap<String, Long> reserved(Services.TaskSpec task) {
    SortedMap<String, Long> wanted = new TreeMap<>();
    if (task.resources() != null
        && task.resources().get("Reservations") instanceof Map<?, ?> reservations
        && reservations.get("GenericResources") instanceof List<?> all) {
      for (Object one : all) {
        if (one instanceof Map<?, ?> resource
            && resource.get("DiscreteResourceSpec") instanceof Map<?, ?> spec
            && spec.get("Value") instanceof Number number) {
          wanted.merge(String.valueOf(spec.get("Kind")), number.longValue(), Long::sum);
        }
      }
    }
    return wanted;
  }

  /** The names of each kind; a single number where they have none. */
  private static SortedMap<String, List<String>> names(Nodes.NodeDescription node) {
    Map<String, String> labels = node.engine().labels();
    String text = labels == null ? "" : labels.getOrDefault(LABEL, "");
    SortedMap<String, List<String>> names = new TreeMap<>();
    for (String one : text.split(",", -1)) {
      int equals = one.indexOf('=');
      if (equals > 0) {
        names
            .computeIfAbsent(one.substring(0, equals), kind -> new ArrayList<>())
            .add(one.substring(equals + 1));
      }
    }
    return names;
  }

  private static boolean isNumber(List<String> names) {
    return names.size() == 1 && names.getFirst().matches("\\d{1,18}");
  }

  /** How many of a kind a node has. */
  public static long count(NodeRecord node, String kind) {
    List<String> names = names(node.description()).getOrDefault(kind, List.of());
    return isNumber(names) ? Long.parseLong(names.getFirst()) : names.size();
  }

  /** A node's resources as the API shows them; null for none. */
  public static @Nullable List<Nodes.GenericResource> shown(Nodes.NodeDescription node) {
    return shown(names(node));
  }

  /** What a task got of them; null for nothing. */
  public static @Nullable List<Nodes.GenericResource> shown(TaskRecord task) {
    SortedMap<String, List<String>> names = new TreeMap<>();
    if (task.genericResources() != null) {
      task.genericResources()
          .forEach((kind, held) -> names.put(kind, List.of(held.split(",", -1))));
    }
    return shown(names);
  }

  private static @Nullable List<Nodes.GenericResource> shown(
      SortedMap<String, List<String>> byKind) {
    List<Nodes.GenericResource> shown = new ArrayList<>();
    byKind.forEach(
        (kind, names) -> {
          if (isNumber(names)) {
            long count = Long.parseLong(names.getFirst());
            shown.add(new Nodes.GenericResource(null, new Nodes.DiscreteResource(kind, count)));
          } else {
            names.forEach(
                name ->
                    shown.add(
                        new Nodes.GenericResource(new Nodes.NamedResource(kind, name), null)));
          }
        });
    return shown.isEmpty() ? null : shown;
  }

  /**
   * Chooses what a task gets on a node: by kind, the names that no other task there has, or the
   * number. Null for nothing.
   */
  public static @Nullable Map<String, String> assign(
      @Nullable NodeRecord node, Map<String, TaskRecord> tasks, Services.TaskSpec task) {
    SortedMap<String, Long> wanted = reserved(task);
    if (wanted.isEmpty() || node == null) {
      return null;
    }
    SortedMap<String, String> assigned = new TreeMap<>();
    SortedMap<String, List<String>> names = names(node.description());
    wanted.forEach(
        (kind, count) -> {
          List<String> free = new ArrayList<>(names.getOrDefault(kind, List.of()));
          if (isNumber(free)) {
            assigned.put(kind, count.toString());
            return;
          }
          for (TaskRecord other : tasks.values()) {
            if (other.nodeId().equals(node.id())
                && !other.status().state().terminal()
                && other.genericResources() != null) {
              String held = other.genericResources().getOrDefault(kind, "");
              free.removeAll(List.of(held.split(",", -1)));
            }
          }
          assigned.put(kind, String.join(",", free.subList(0, (int) Math.min(count, free.size()))));
        });
    return assigned;
  }

  /** The variables by which Docker tells a task what it got: {@code DOCKER_RESOURCE_GPU=2}. */
  public static List<String> environment(TaskRecord task) {
    List<String> env = new ArrayList<>();
    if (task.genericResources() != null) {
      task.genericResources()
          .forEach(
              (kind, value) ->
                  env.add("DOCKER_RESOURCE_" + kind.toUpperCase(Locale.ROOT) + "=" + value));
    }
    return env;
  }
}
