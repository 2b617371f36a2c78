package io.meshd.daemon.state;

import io.meshd.api.Services;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Ipv6;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A placement constraint, {@code key == value} or {@code key != value} (swarmkit
 * manager/constraint/constraint.go). Values compare without regard to case.
 */
public record Constraint(String key, boolean equal, String value) {
  private static final Pattern KEY =
      Pattern.compile("[a-z_][a-z0-9\\-_.]+", Pattern.CASE_INSENSITIVE);
  private static final Pattern VALUE =
      Pattern.compile("[a-z0-9:\\-_\\s.*()?+\\[\\]\\\\^$|/]+", Pattern.CASE_INSENSITIVE);
  private static final Set<String> KEYS =
      Set.of(
          "node.id",
          "node.hostname",
          "node.ip",
          "node.role",
          "node.platform.os",
          "node.platform.arch");

  public static Constraint parse(String text) {
    int equal = text.indexOf("==");
    int unequal = text.indexOf("!=");
    if (equal < 0 && unequal < 0) {
      throw Refusal.invalid("constraint expected one operator from ==, !=");
    }
    // Like swarmkit, == wins over != even where it stands later.
    int at = equal >= 0 ? equal : unequal;
    String key = text.substring(0, at).strip();
    String value = text.substring(at + 2).strip();
    if (!KEY.matcher(key).matches()) {
      throw Refusal.invalid("key '" + key + "' is invalid");
    }
    if (!VALUE.matcher(value).matches()) {
      throw Refusal.invalid("value '" + value + "' is invalid");
    }
    Constraint constraint = new Constraint(key, equal >= 0, value);
    if (!constraint.hasKnownKey()) {
      // Swarm accepts an unknown key and then never finds a node.
      throw Refusal.invalid(
          "invalid constraint '"
              + text
              + "': the key must be node.id, node.hostname, node.ip, node.role, node.platform.os,"
              + " node.platform.arch, node.labels.NAME or engine.labels.NAME");
    }
    return constraint;
  }

  /** Whether a node meets all constraints of an accepted spec. */
  public static boolean allMatch(List<String> constraints, NodeRecord node) {
    return constraints.stream().allMatch(text -> parse(text).matches(node));
  }

  /**
   * Whether the constraints let a running task stay on its node. Constraints on addresses and
   * engine labels count only when a task is placed: a task keeps running if it was created with
   * them. So it also survives an upgrade from a meshd that did not check them.
   */
  public static boolean allowStay(ServiceRecord service, TaskRecord task, NodeRecord node) {
    // An outdated task of a global service must match in full, as the task that replaces it would.
    boolean current = !ServiceSpecs.global(service.spec()) || service.isUpToDate(task);
    List<String> before = current ? of(task.spec()) : List.of();
    return of(service.spec().taskTemplate()).stream()
        .allMatch(
            text -> {
              Constraint constraint = parse(text);
              return constraint.matches(node)
                  || (constraint.checkedAtPlacementOnly() && before.contains(text));
            });
  }

  /**
   * Whether a change of the service excludes a task's node, and not a later one of the node. A
   * rolling update replaces such a task, like one with an older spec. Never true for a global
   * service.
   */
  public static boolean newlyExclude(ClusterState state, ServiceRecord service, TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    if (node == null || ServiceSpecs.global(service.spec()) || allowStay(service, task, node)) {
      return false;
    }
    // The node's change may have excluded only tasks of another service. If this service has an
    // open update, that update replaces the task.
    return !node.excludedAfter(service)
        || (allMatch(of(task.spec()), node) && service.hasOpenUpdate());
  }

  /** The constraints of a task template, as written. */
  public static List<String> of(Services.TaskSpec task) {
    Services.Placement placement = task.placement();
    return placement == null || placement.constraints() == null
        ? List.of()
        : placement.constraints();
  }

  /** Whether a constraint can compare with that text. */
  public static boolean isValue(String text) {
    return VALUE.matcher(text).matches();
  }

  /** Whether this is {@code node.hostname ==} or {@code node.id ==}. */
  public boolean namesNode() {
    return equal && (key.equalsIgnoreCase("node.id") || key.equalsIgnoreCase("node.hostname"));
  }

  /** The constraint as written, or with that node if it {@linkplain #namesNode names} another. */
  public static String pinnedTo(String text, NodeRecord node) {
    Constraint constraint = parse(text);
    if (!constraint.namesNode() || constraint.matches(node)) {
      return text;
    }
    return text.substring(0, text.lastIndexOf(constraint.value))
        + (constraint.key.equalsIgnoreCase("node.id") ? node.id() : node.hostname());
  }

  /** The spec with that node in each constraint that names one. The state machine calls this. */
  public static Services.ServiceSpec pinnedTo(Services.ServiceSpec spec, NodeRecord node) {
    Services.TaskSpec task = spec.taskTemplate();
    Services.Placement old = task.placement();
    if (old == null || old.constraints() == null) {
      return spec;
    }
    Services.Placement placement =
        new Services.Placement(
            of(task).stream().map(text -> pinnedTo(text, node)).toList(),
            old.preferences(),
            old.maxReplicas(),
            old.platforms());
    return new Services.ServiceSpec(
        spec.name(),
        spec.labels(),
        ServiceSpecs.with(task, placement, task.networks()),
        spec.mode(),
        spec.updateConfig(),
        spec.rollbackConfig(),
        spec.networks(),
        spec.endpointSpec());
  }

  /** Whether this excludes a removed node, of which only the ID and the hostname are known. */
  public boolean excludes(VolumeHome removed) {
    String actual =
        switch (key.toLowerCase(Locale.ROOT)) {
          case "node.id" -> removed.nodeId().isEmpty() ? null : removed.nodeId();
          case "node.hostname" -> removed.hostname();
          default -> null;
        };
    return actual != null && value.equalsIgnoreCase(actual) != equal;
  }

  private boolean checkedAtPlacementOnly() {
    String lower = key.toLowerCase(Locale.ROOT);
    return lower.equals("node.ip") || lower.startsWith(NodeLabels.ENGINE);
  }

  private boolean hasKnownKey() {
    return KEYS.contains(key.toLowerCase(Locale.ROOT)) || NodeLabels.isLabel(key);
  }

  private boolean matches(NodeRecord node) {
    String lower = key.toLowerCase(Locale.ROOT);
    if (lower.equals("node.ip")) {
      return matchesAddress(node);
    }
    String actual =
        switch (lower) {
          case "node.id" -> node.id();
          case "node.hostname" -> node.hostname();
          case "node.role" -> node.spec().role();
          case "node.platform.os" -> node.description().platform().os();
          case "node.platform.arch" -> node.description().platform().architecture();
          default -> NodeLabels.value(key, node);
        };
    return value.equalsIgnoreCase(actual) == equal;
  }

  /**
   * Rejects {@code node.ip} with a value that is no address, for clients. The state machine accepts
   * it, as Swarm does, and it then matches no node.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  public static void checkAddress(String text) {
    String[] parts = text.split("[=!]=", 2);
    if (parts.length == 2 && parts[0].strip().equalsIgnoreCase("node.ip")) {
      String value = parts[1].strip();
      try {
        var _ = within(subnet(value), "");
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(
            "invalid constraint '"
                + text
                + "': node.ip must be compared with an address (192.0.2.7) or a subnet"
                + " (192.0.2.0/24)",
            e);
      }
    }
  }

  private static String subnet(String value) {
    String whole = value.indexOf(':') < 0 ? "/32" : "/128";
    return value.indexOf('/') < 0 ? value + whole : value;
  }

  /** Compares with an address or subnet; any other value matches no node, whatever the operator. */
  private boolean matchesAddress(NodeRecord node) {
    try {
      return within(subnet(value), node.vtep()) == equal;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  private static boolean within(String subnet, String address) {
    if (subnet.indexOf(':') < 0) {
      Cidr block = Cidr.parse(subnet);
      return address.indexOf('.') > 0 && block.contains(Ipv4.parse(address));
    }
    Cidr6 block = Cidr6.parse(subnet);
    return address.indexOf(':') >= 0 && block.contains(Ipv6.parse(address));
  }
}
