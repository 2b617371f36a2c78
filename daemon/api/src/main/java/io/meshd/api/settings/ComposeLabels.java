package io.meshd.api.settings;

import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The labels that {@code stack deploy --compose} sets. They are stored, so none may change. */
public final class ComposeLabels {
  /**
   * On every service of a project: the ID of the project's node. On a network, it lets that node's
   * containers join.
   */
  public static final String NODE = "meshd.compose.node";

  /** With a stack's name: on the project's node. */
  public static final String PROJECT = "meshd.compose.project.";

  /** On a service with Compose's life cycle. Those that 0.7 deployed lack it, and have Swarm's. */
  public static final String LIFE_CYCLE = "meshd.compose.life-cycle";

  /** On every service of a project: the directory from which it was last deployed. */
  public static final String DIRECTORY = "meshd.compose.directory";

  /** On a service of a project: the names of those in its depends_on, separated by commas. */
  public static final String DEPENDS_ON = "meshd.compose.depends-on";

  /** Those of {@link #DEPENDS_ON} whose health does not matter. */
  public static final String ONLY_STARTED = "meshd.compose.depends-on.started";

  /** Those of {@link #DEPENDS_ON} that are not required. */
  public static final String OPTIONAL = "meshd.compose.depends-on.optional";

  /**
   * On a replicated service: the leader stops its tasks and starts none. The value is the job whose
   * migration needs that. No previous spec has this label, so no rollback stops a service.
   */
  public static final String STOPPED_FOR = "meshd.compose.stopped-for";

  /** On a job of a stack file: the names of the services that wait for it, separated by commas. */
  public static final String AWAITED = "meshd.stack.awaited";

  /**
   * On a service of any stack: {@code stack stop} has stopped it. The leader ends its tasks and
   * starts none, except that the node of a kept container stops that. No previous spec has it.
   */
  public static final String STOPPED = "meshd.stack.stopped";

  /**
   * On a service: the node starts the stopped container of one task again. The value is that task's
   * {@link io.meshd.api.Tasks.Task#runId}, so it acts once.
   */
  public static final String START = "meshd.compose.start";

  /**
   * On the containers of a plain service: their health check only reports, and unless they are a
   * job's, their task outlives its process.
   */
  public static final String PLAIN = "meshd.compose.plain";

  /**
   * On the containers of a plain service: its name resolves to them from their start. With the
   * endpoint mode dnsrr, the managers pass one set of addresses from task to task.
   */
  public static final String OWN_ADDRESS = "meshd.compose.own-address";

  /** On containers: their name at the Engine while they run. */
  public static final String CONTAINER_NAME = "meshd.compose.container-name";

  /** On containers: the node gives each unmounted VOLUME of the image a {@link #volumeName}. */
  public static final String KEEP_VOLUMES = "meshd.compose.keep-volumes";

  /**
   * Followed by a service's name, on the node where its task ran when it was converted. The value
   * has that task's hostname, and {@code TARGET=VOLUME} for each of its anonymous volumes,
   * separated by commas. Commas in a target are percent-encoded.
   */
  public static final String CONVERTED = "meshd.compose.converted.";

  /** The labels that are part of no release: they say how a service is stopped, started or sent. */
  public static final List<String> OUTSIDE_RELEASES =
      List.of(STOPPED, STOPPED_FOR, START, DIRECTORY, AWAITED, OPTIONAL, ONLY_STARTED);

  private ComposeLabels() {}

  /** Whether the service belongs to a project, but has Swarm's life cycle. */
  public static boolean needsConversion(Services.ServiceSpec spec) {
    Map<String, String> labels = spec.labels();
    return labels != null && labels.containsKey(NODE) && !labels.containsKey(LIFE_CYCLE);
  }

  /** What the deploy and doctor say of such services. */
  public static String risks(Collection<String> services) {
    return "these services have Swarm's life cycle, not Compose's: %s. Each new task, also after a crash or a reboot, gets another hostname and empty VOLUMEs where the file mounts nothing, and a failing health check kills it"
        .formatted(String.join(", ", services));
  }

  /** The constraint by which a deploy ties a service to a node. */
  public static String tieTo(String nodeId) {
    return "node.id == " + nodeId;
  }

  /** How a project gets from its node to another. */
  public static String howToLeave(String stack, String node) {
    return "restore the project's files on another manager, run `meshctl stack rm %1$s` and `meshctl node update --label-rm %2$s%1$s %3$s`, and deploy there with --accept-data"
        .formatted(stack, PROJECT, node);
  }

  /** The value of {@link #STOPPED_FOR}. */
  public static @Nullable String stoppedFor(Services.ServiceSpec spec) {
    return spec.labels() == null ? null : spec.labels().get(STOPPED_FOR);
  }

  /** Whether the spec has the label {@link #STOPPED}. */
  public static boolean isStopped(Services.ServiceSpec spec) {
    return spec.labels() != null && spec.labels().containsKey(STOPPED);
  }

  /** The spec without the labels {@link #STOPPED} and {@link #STOPPED_FOR}. */
  public static Services.ServiceSpec withoutStop(Services.ServiceSpec spec) {
    Map<String, String> labels = spec.labels();
    if (labels == null || !(labels.containsKey(STOPPED_FOR) || labels.containsKey(STOPPED))) {
      return spec;
    }
    Map<String, String> others = new LinkedHashMap<>(labels);
    others.remove(STOPPED);
    others.remove(STOPPED_FOR);
    return spec.withLabels(others);
  }

  /** The spec, with the label {@link #STOPPED} if the {@code present} one has it. */
  public static Services.ServiceSpec withStopOf(
      Services.ServiceSpec spec, Services.ServiceSpec present) {
    if (!isStopped(present)) {
      return spec;
    }
    Map<String, String> labels =
        new LinkedHashMap<>(Objects.requireNonNullElse(spec.labels(), Map.of()));
    labels.put(STOPPED, "true");
    return spec.withLabels(labels);
  }

  /** The command that starts a service with the label {@link #STOPPED}. */
  public static String howToStart(Services.ServiceSpec spec) {
    String stack = spec.labels() == null ? null : spec.labels().get(SpecOutline.STACK_LABEL);
    return stack == null
        ? "`meshctl service update --label-rm %s %s`".formatted(STOPPED, spec.name())
        : "`meshctl stack start %s %s`".formatted(stack, spec.name());
  }

  /** The services that a label such as {@link #DEPENDS_ON} names. */
  public static List<String> names(Services.ServiceSpec spec, String key) {
    String value = spec.labels() == null ? null : spec.labels().get(key);
    return value == null ? List.of() : List.of(value.split(",", -1));
  }

  public static boolean isPlain(Services.TaskSpec task) {
    return ofContainer(task, PLAIN) != null;
  }

  public static boolean hasOwnAddress(Services.TaskSpec task) {
    return ofContainer(task, OWN_ADDRESS) != null;
  }

  public static boolean keepsVolumes(Services.TaskSpec task) {
    return ofContainer(task, KEEP_VOLUMES) != null;
  }

  public static @Nullable String containerName(Services.TaskSpec task) {
    return ofContainer(task, CONTAINER_NAME);
  }

  /** Whether the task has a label that its node must know. */
  public static boolean isUsedBy(Services.TaskSpec task) {
    return isPlain(task) || keepsVolumes(task) || containerName(task) != null;
  }

  private static @Nullable String ofContainer(Services.TaskSpec task, String key) {
    Services.ContainerSpec container = task.containerSpec();
    return container == null || container.labels() == null ? null : container.labels().get(key);
  }

  /**
   * The volume that stands for an anonymous one of a replica. Users' data is stored under this
   * name, so it must never change. The hash tells /a/b from /a-b.
   */
  public static String volumeName(String service, String target, String slot) {
    return "%s%s-%08x.%s"
        .formatted(service, target.replaceAll("\\W+", "-"), target.hashCode(), slot);
  }

  /** The form in which mount targets are compared and named: absolute, without a final slash. */
  public static String target(String path) {
    Deque<String> parts = new ArrayDeque<>();
    for (String part : path.split("/", -1)) {
      if (part.equals("..")) {
        parts.pollLast();
      } else if (!part.isEmpty() && !part.equals(".")) {
        parts.add(part);
      }
    }
    return "/" + String.join("/", parts);
  }

  /** Whether the Engine has chosen this volume's name. */
  public static boolean isAnonymous(String volume) {
    return volume.matches("\\p{XDigit}{64}");
  }

  /** The anonymous volumes that a node's {@link #CONVERTED} labels name. */
  public static Set<String> convertedVolumes(@Nullable Map<String, String> nodeLabels) {
    return Stream.ofNullable(nodeLabels)
        .flatMap(labels -> labels.entrySet().stream())
        .filter(label -> label.getKey().startsWith(CONVERTED))
        .flatMap(label -> Stream.of(String.valueOf(label.getValue()).split("[,=]", -1)))
        .filter(ComposeLabels::isAnonymous)
        .collect(Collectors.toSet());
  }
}
