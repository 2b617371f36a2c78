package io.meshd.api.settings;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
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
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keys and formats of the labels that {@code stack deploy --compose} sets. They are stored, so
 * none may change. meshctl reads and writes them as {@link Values}.
 */
public final class ComposeLabels {
  /**
   * On every service of a project: the ID of the project's node. On a network, it lets that node's
   * containers join.
   */
  public static final String NODE = "meshd.compose.node";

  /** With a stack's name: on the project's node. */
  public static final String PROJECT = "meshd.compose.project.";

  public static final String PROJECT_VALUE = "data";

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

  /** Those of {@link #DEPENDS_ON} whose change restarts the service. */
  public static final String RESTARTS_WITH = "meshd.compose.depends-on.restart";

  /**
   * On a service that has yet to restart for one of {@link #RESTARTS_WITH}: the creation time of
   * its newest task at that moment. The label has no effect once those tasks are gone.
   */
  public static final String RESTART_DUE = "meshd.compose.restart-due";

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

  /** On a converted service: the node's ID, a comma, and the value of {@link #CONVERTED}. */
  private static final String KEPT_TASK = "meshd.compose.kept-task";

  /** The image as the file names it. Docker's stack client sets this label too. */
  private static final String IMAGE_NAME = "com.docker.stack.image";

  /**
   * Counts the stack's choices for the image's name. After an interrupted or rolled back upgrade,
   * it tells the services that have the new version from those that still need it.
   */
  private static final String IMAGE_CHOICE = "meshd.compose.image-choice";

  /** The registry's platforms for the spec's image, separated by commas; empty if unknown. */
  private static final String PLATFORMS = "meshd.compose.image-platforms";

  /** Marks a service whose image is for another platform than its node's. */
  private static final String EMULATED = "meshd.compose.emulated";

  private static final String LOCAL_IMAGE = "meshd.compose.local-image";
  private static final String TAG_ID = "meshd.compose.tag-id";

  /** The node sets this on a container with {@link #CONTAINER_NAME}: the ID of its image. */
  public static final String IMAGE_ID = "meshd.compose.image-id";

  /** The labels that are part of no release: they say how a service is stopped, started or sent. */
  public static final List<String> OUTSIDE_RELEASES =
      List.of(
          STOPPED,
          STOPPED_FOR,
          START,
          DIRECTORY,
          AWAITED,
          OPTIONAL,
          ONLY_STARTED,
          RESTARTS_WITH,
          RESTART_DUE);

  /** The labels that say how a deploy has found the image, whose version the spec itself names. */
  public static final List<String> IMAGE_ORIGIN =
      List.of(LOCAL_IMAGE, PLATFORMS, TAG_ID, IMAGE_CHOICE);

  private ComposeLabels() {}

  /** The labels of a service and of its containers. An absent label is null, false or empty. */
  public static final class Values {
    public boolean localImage;
    public String imageName;
    public long imageChoice;
    public String tagId;
    public @Nullable List<String> platforms;
    public boolean lifeCycle;
    public @Nullable KeptTask keptTask;
    public String node;
    public @Nullable String directory;
    public List<String> dependsOn;
    public List<String> onlyStarted;
    public List<String> optional;
    public List<String> restartsWith;
    public String restartDue;
    public boolean emulated;
    public List<String> awaited;
    public boolean stopped;
    public @Nullable String stoppedFor;
    public @Nullable String start;
    public boolean keepVolumes;
    public boolean plain;
    public String containerName;
    public boolean ownAddress;

    private Values(JsonNode spec) {
      JsonNode labels = spec.path("Labels");
      localImage = labels.has(LOCAL_IMAGE);
      imageName = labels.path(IMAGE_NAME).asText();
      imageChoice = labels.path(IMAGE_CHOICE).asLong();
      tagId = labels.path(TAG_ID).asText();
      String listed = labels.path(PLATFORMS).textValue();
      platforms =
          listed == null
              ? null
              : split(listed.matches("[^/,]*/[^/,]*(,[^/,]*/[^/,]*)*") ? listed : null);
      lifeCycle = labels.has(LIFE_CYCLE);
      String[] kept = labels.path(KEPT_TASK).asText().split(",", 2);
      keptTask = kept.length < 2 ? null : KeptTask.parse(kept[0], kept[1]);
      node = labels.path(NODE).asText();
      directory = labels.path(DIRECTORY).textValue();
      dependsOn = split(labels.path(DEPENDS_ON).textValue());
      onlyStarted = split(labels.path(ONLY_STARTED).textValue());
      optional = split(labels.path(OPTIONAL).textValue());
      restartsWith = split(labels.path(RESTARTS_WITH).textValue());
      restartDue = labels.path(RESTART_DUE).asText();
      emulated = labels.has(EMULATED);
      awaited = split(labels.path(AWAITED).textValue());
      stopped = labels.has(STOPPED);
      stoppedFor = labels.path(STOPPED_FOR).textValue();
      start = labels.path(START).textValue();
      JsonNode container = spec.at("/TaskTemplate/ContainerSpec/Labels");
      keepVolumes = container.has(KEEP_VOLUMES);
      plain = container.has(PLAIN);
      containerName = container.path(CONTAINER_NAME).asText();
      ownAddress = container.has(OWN_ADDRESS);
    }

    /** Writes the labels that are present, and leaves the spec's others as they are. */
    public void addTo(JsonNode spec) {
      BiConsumer<String, Object> label = writer(spec, "/Labels");
      label.accept(LOCAL_IMAGE, localImage);
      label.accept(IMAGE_NAME, imageName);
      label.accept(IMAGE_CHOICE, imageName.isEmpty() ? "" : "" + imageChoice);
      label.accept(TAG_ID, tagId);
      if (platforms != null) {
        spec.withObject("/Labels").put(PLATFORMS, String.join(",", platforms));
      }
      label.accept(LIFE_CYCLE, lifeCycle ? "compose" : "");
      label.accept(KEPT_TASK, keptTask == null ? "" : keptTask.nodeId + "," + keptTask.text());
      label.accept(NODE, node);
      label.accept(DIRECTORY, Objects.toString(directory, ""));
      label.accept(DEPENDS_ON, String.join(",", dependsOn));
      label.accept(ONLY_STARTED, String.join(",", onlyStarted));
      label.accept(OPTIONAL, String.join(",", optional));
      label.accept(RESTARTS_WITH, String.join(",", restartsWith));
      label.accept(RESTART_DUE, restartDue);
      label.accept(EMULATED, emulated);
      label.accept(AWAITED, String.join(",", awaited));
      label.accept(STOPPED, stopped);
      label.accept(STOPPED_FOR, Objects.toString(stoppedFor, ""));
      label.accept(START, Objects.toString(start, ""));
      label = writer(spec, "/TaskTemplate/ContainerSpec/Labels");
      label.accept(KEEP_VOLUMES, keepVolumes);
      label.accept(PLAIN, plain);
      label.accept(CONTAINER_NAME, containerName);
      label.accept(OWN_ADDRESS, ownAddress);
    }

    private static BiConsumer<String, Object> writer(JsonNode spec, String place) {
      return (key, value) -> {
        if (!value.equals(false) && !value.equals("")) {
          spec.withObject(place).put(key, value.toString());
        }
      };
    }
  }

  /**
   * What a converted service keeps of its last task with Swarm's life cycle.
   *
   * @param hostname empty if the container did not have its ID as its hostname
   * @param volumes the names of its anonymous volumes, by target
   */
  public record KeptTask(String nodeId, String hostname, Map<String, String> volumes) {
    /** {@code text}: the value of {@link #CONVERTED}. */
    public static KeptTask parse(String nodeId, String text) {
      List<String> parts = split(text);
      Map<String, String> volumes = new TreeMap<>();
      for (String part : parts.subList(1, parts.size())) {
        int equals = part.lastIndexOf('=');
        if (equals > 0) {
          volumes.put(
              part.substring(0, equals).replace("%2C", ",").replace("%25", "%"),
              part.substring(equals + 1));
        }
      }
      return new KeptTask(nodeId, parts.getFirst(), volumes);
    }

    public String text() {
      StringBuilder text = new StringBuilder(hostname);
      volumes.forEach(
          (target, name) ->
              text.append("," + target.replace("%", "%25").replace(",", "%2C") + "=" + name));
      return text.toString();
    }
  }

  /** The labels in the JSON of a service's spec. A missing node has none. */
  public static Values of(JsonNode spec) {
    return new Values(spec);
  }

  /** Adds the labels that {@code setter} sets to the JSON of a service's spec. */
  public static void add(JsonNode spec, Consumer<Values> setter) {
    Values added = of(MissingNode.getInstance());
    setter.accept(added);
    added.addTo(spec);
  }

  /** The value of {@link #NODE}; null unless the service belongs to a project. */
  public static @Nullable String node(Services.ServiceSpec spec) {
    return ofService(spec, NODE);
  }

  /** Whether {@link #START} names this run. */
  public static boolean starts(Services.ServiceSpec spec, String runId) {
    return runId.equals(ofService(spec, START));
  }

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
    return "restore the project's files on another manager, run `meshctl stack rm %1$s` and `meshctl node update --label-rm %2$s%1$s %3$s`, and deploy there with --accept-data; with only a dump, deploy the database alone first and load it"
        .formatted(stack, PROJECT, node);
  }

  /** The value of {@link #STOPPED_FOR}. */
  public static @Nullable String stoppedFor(Services.ServiceSpec spec) {
    return ofService(spec, STOPPED_FOR);
  }

  /** Why a service with the label {@link #STOPPED_FOR} may not start with its old version. */
  public static String whyStoppedFor(Services.ServiceSpec spec) {
    return "a deploy has stopped %1$s for the job %2$s, which may have migrated its data: deploy again; or, if the data is unchanged, first run `meshctl service update --label-rm %3$s %1$s`"
        .formatted(spec.name(), stoppedFor(spec), STOPPED_FOR);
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

  /** The spec without the labels {@link #OUTSIDE_RELEASES}. */
  public static Services.ServiceSpec release(Services.ServiceSpec spec) {
    Map<String, String> labels =
        new LinkedHashMap<>(Objects.requireNonNullElse(spec.labels(), Map.of()));
    labels.keySet().removeAll(OUTSIDE_RELEASES);
    return spec.withLabels(labels);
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
    String stack = ofService(spec, SpecOutline.STACK_LABEL);
    return stack == null
        ? "`meshctl service update --label-rm %s %s`".formatted(STOPPED, spec.name())
        : "`meshctl stack start %s %s`".formatted(stack, spec.name());
  }

  /** The services that a label such as {@link #DEPENDS_ON} names. */
  public static List<String> names(Services.ServiceSpec spec, String key) {
    return split(ofService(spec, key));
  }

  private static @Nullable String ofService(Services.ServiceSpec spec, String key) {
    return spec.labels() == null ? null : spec.labels().get(key);
  }

  private static List<String> split(@Nullable String value) {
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
