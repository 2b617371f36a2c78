package io.meshd.daemon.state.template;

import io.meshd.api.Containers;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.template.GoTemplate;
import io.meshd.api.template.GoValues;
import io.meshd.api.template.TemplateException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EgressGuard;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.OneOffSpec;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadRecord;
import io.meshd.daemon.state.PayloadReference;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Fills templates such as {@code {{.Node.Hostname}}} in a task's hostname, environment and mounts,
 * as in Docker Swarm (docker service create, "Create services using templates").
 */
public final class TaskTemplates {
  /** More than Linux passes to a program as its environment (execve(2)). */
  private static final int MAX_SPEC_CHARS = 8 << 20;

  /** No DNS name is longer. Every node of a network holds the hostname of each task. */
  private static final int MAX_HOSTNAME_CHARS = 255;

  private static final Nodes.Platform UNKNOWN = new Nodes.Platform("", "");

  private static final SpecDialect SPEC = new SpecDialect(Map.of(), false);
  private static final SpecDialect SPEC_SAMPLE = new SpecDialect(Map.of(), true);
  private static final SpecDialect PAYLOAD_SAMPLE =
      new SpecDialect(Map.of("env", Map.of(), "secret", Map.of(), "config", Map.of()), true);

  /** A variable's name, unless that is a template itself. */
  private static final Pattern VARIABLE = Pattern.compile("([\\w.-]+)=");

  /** The engine puts this before the error of a function, whose name is one of the dialect's. */
  private static final Pattern FUNCTION = Pattern.compile("error calling (\\w+):");

  private record Struct(String type, Map<String, Object> fields) implements GoValues.Struct {}

  /** Service, Node and Task. */
  private final Struct fields;

  /** A copy, because a check tells it from the node's labels by identity. */
  private final Map<String, String> serviceLabels;

  /** Fills templates with the values of a task and its node. */
  public TaskTemplates(TaskRecord task, ClusterState state) {
    this(
        task.oneOff() ? OneOffSpec.serviceId(task) : task.serviceId(),
        task.serviceName(),
        task.oneOff()
            ? OneOffSpec.serviceLabels(task)
            : labels(state.services().get(task.serviceId())),
        task.nodeId(),
        state.nodes().get(task.nodeId()),
        task(task.id(), task.name(), task.slot() > 0 ? Long.toString(task.slot()) : task.nodeId()));
  }

  private TaskTemplates(
      String serviceId,
      String serviceName,
      Map<String, String> labels,
      String nodeId,
      @Nullable NodeRecord node,
      Struct task) {
    serviceLabels = new HashMap<>(labels);
    fields =
        all(
            service(serviceId, serviceName, serviceLabels),
            node == null
                ? node(nodeId, "", null, UNKNOWN)
                : node(
                    node.id(),
                    node.hostname(),
                    node.spec().labels(),
                    node.description().platform()),
            task);
  }

  /**
   * Returns a mount as any task of the slot has it on the node. If a template fails, which also
   * rejects such a task, the mount is returned as it is.
   */
  public static Containers.Mount fill(
      Containers.Mount mount, ServiceRecord service, long slot, @Nullable NodeRecord node) {
    String nodeId = node == null ? "" : node.id();
    Struct task = task("", "", slot > 0 ? Long.toString(slot) : nodeId);
    TaskTemplates templates =
        new TaskTemplates(service.id(), service.name(), labels(service), nodeId, node, task);
    try {
      return each(mount, (_, text) -> templates.filled(text));
    } catch (IllegalArgumentException _) {
      return mount;
    }
  }

  /** Fills templates with Swarm's sample values, to check templates before there are tasks. */
  private TaskTemplates(@Nullable String name, @Nullable Map<String, String> labels) {
    serviceLabels = new HashMap<>(orEmpty(labels));
    fields =
        all(
            service("serviceid", String.valueOf(name), serviceLabels),
            node("nodeid", "nodeHostname", null, new Nodes.Platform("architecture", "os")),
            task("taskid", "taskname", "1"));
  }

  private static Struct all(Struct service, Struct node, Struct task) {
    return struct("Service", service, "Node", node, "Task", task);
  }

  /** Takes names and values alternately. */
  private static Struct struct(Object... namesAndValues) {
    Map<String, Object> fields = new LinkedHashMap<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      fields.put(namesAndValues[i].toString(), namesAndValues[i + 1]);
    }
    return new Struct("struct", fields);
  }

  private static Struct service(String id, String name, Map<String, String> labels) {
    return struct("ID", id, "Name", name, "Labels", labels);
  }

  private static Struct node(
      String id, String hostname, @Nullable Map<String, String> labels, Nodes.Platform platform) {
    return struct(
        "ID",
        id,
        "Hostname",
        hostname,
        "Platform",
        struct("Architecture", platform.architecture(), "OS", platform.os()),
        "Labels",
        orEmpty(labels));
  }

  private static Struct task(String id, String name, String slot) {
    return struct("ID", id, "Name", name, "Slot", slot);
  }

  private static Map<String, String> labels(@Nullable ServiceRecord service) {
    return orEmpty(service == null ? null : service.spec().labels());
  }

  private static Map<String, String> orEmpty(@Nullable Map<String, String> labels) {
    return Objects.requireNonNullElse(labels, Map.of());
  }

  /**
   * Checks the templates of a service before it has tasks.
   *
   * @throws TemplateFailure for the first mistake
   */
  public static void check(Services.ServiceSpec spec) {
    TaskTemplates sample = new TaskTemplates(spec.name(), spec.labels());
    var _ =
        each(
            spec.taskTemplate(),
            (_, text) -> {
              var _ = sample.check(text, SPEC_SAMPLE);
              return text;
            });
  }

  /** Returns the labels that a template reads and the service lacks. */
  private Set<String> check(String template, SpecDialect dialect) {
    return new GoTemplate(template, dialect).check(fields, dialect, serviceLabels);
  }

  /**
   * Refuses a spec whose templates, or whose secrets' and configs' templates, read a label that the
   * service does not have. Swarm's templates have Go's option missingkey=error (swarmkit
   * template/template.go).
   *
   * @param stored the service's present and previous spec. A label that is missing in one of them
   *     may stay missing: earlier versions accepted it, and it expands to nothing
   * @throws TemplateFailure for the first missing label
   */
  public static void requireLabels(
      Services.ServiceSpec spec, List<Services.ServiceSpec> stored, PayloadStore payloads) {
    Set<MissingLabel> missing = missingLabels(spec, payloads);
    for (int i = 0; i < stored.size() && !missing.isEmpty(); i++) {
      missing.removeAll(missingLabels(stored.get(i), payloads));
    }
    if (!missing.isEmpty()) {
      MissingLabel first = missing.iterator().next();
      String error = "expanding " + first.place() + ": the service has no label ";
      String unnamed = "that the template names";
      throw new TemplateFailure(
          error + unnamed,
          error
              + (first.ofSecret() ? unnamed : '"' + first.name() + '"')
              + ": add it, or write {{index .Service.Labels \"NAME\"}} for a label that may be"
              + " missing");
    }
  }

  /**
   * @param template of the spec, which tells a changed one from a stored one; else empty
   * @param ofSecret whether the name is part of a secret, and must not be shown
   */
  private record MissingLabel(String place, String template, String name, boolean ofSecret) {}

  private static Set<MissingLabel> missingLabels(Services.ServiceSpec spec, PayloadStore payloads) {
    TaskTemplates sample = new TaskTemplates(spec.name(), spec.labels());
    Set<MissingLabel> missing = new LinkedHashSet<>();
    var _ =
        each(
            spec.taskTemplate(),
            (place, text) -> {
              sample
                  .missingLabels(text)
                  .forEach(name -> missing.add(new MissingLabel(place, text, name, false)));
              return text;
            });
    for (PayloadReference reference : PayloadReference.of(spec.taskTemplate())) {
      PayloadRecord payload = payloads.records().get(reference.id());
      if (payload != null && payload.complete() && payload.template() != null) {
        String place = payload.kind().noun() + " " + payload.name();
        boolean secret = payload.kind() == PayloadKind.SECRET;
        sample
            .missingLabels(new String(payloads.content(payload), StandardCharsets.UTF_8))
            .forEach(name -> missing.add(new MissingLabel(place, "", name, secret)));
      }
    }
    return missing;
  }

  private Set<String> missingLabels(String template) {
    try {
      return check(template, PAYLOAD_SAMPLE);
    } catch (IllegalArgumentException _) {
      return Set.of(); // a stored template; other errors in new ones are refused by their checks
    }
  }

  /**
   * Checks a secret or config that is a template.
   *
   * @throws TemplateFailure with the line of the mistake; of a secret it never quotes anything
   */
  public static void check(PayloadKind kind, String name, String payload) {
    try {
      var _ = new TaskTemplates("service", null).check(payload, PAYLOAD_SAMPLE);
    } catch (TemplateException e) {
      String place =
          "expanding %s %s: line %d of the template".formatted(kind.noun(), name, e.line());
      String message = place + " has an error";
      throw new TemplateFailure(
          message, kind == PayloadKind.SECRET ? message : place + ": " + e.explanation());
    }
  }

  /**
   * Returns the spec with its templates filled in.
   *
   * @throws IllegalArgumentException with a message for the user, which quotes nothing
   */
  public Services.TaskSpec fill(Services.TaskSpec spec) {
    long[] total = {0};
    Services.TaskSpec filled =
        each(
            EgressGuard.remove(spec),
            (_, text) -> {
              String result = filled(text);
              total[0] += result.length();
              requireAtMost(MAX_SPEC_CHARS, total[0], "the templates of the spec");
              return result;
            });
    String hostname = filled.containerSpec().hostname();
    if (hostname != null && !hostname.equals(spec.containerSpec().hostname())) {
      requireAtMost(MAX_HOSTNAME_CHARS, hostname.length(), "the hostname's template");
    }
    return filled;
  }

  private static void requireAtMost(int limit, long chars, String what) {
    if (chars > limit) {
      throw new IllegalArgumentException(
          "expanding %s: the result has more than %,d characters".formatted(what, limit));
    }
  }

  /**
   * Fills in a secret or config that is a template.
   *
   * @param place its kind and name, for the error
   * @param found texts by name for each of the functions env, secret and config
   * @throws IllegalArgumentException with a message for the user, which quotes nothing
   */
  public String fill(String place, String payload, Map<String, Map<String, String>> found) {
    try {
      return expand(payload, new SpecDialect(found, false));
    } catch (TemplateException e) {
      throw new IllegalArgumentException(failed("line " + e.line() + " of " + place, e));
    }
  }

  /** The engine's explanation is left out: it may quote the template, and any value. */
  private static String failed(String place, TemplateException error) {
    Matcher function = FUNCTION.matcher(error.explanation());
    if (!function.lookingAt()) {
      return "expanding %s failed".formatted(place);
    }
    String name = function.group(1);
    return "expanding %s failed in the function %s%s"
        .formatted(
            place,
            name,
            error.explanation().startsWith(" " + name + " target ", function.end())
                ? ": the service has no " + name + " with that target"
                : "");
  }

  private String expand(String template, SpecDialect dialect) {
    StringBuilder out = new StringBuilder();
    new GoTemplate(template, dialect).execute(fields, dialect, out);
    return out.toString();
  }

  /** Fills one text. Unclosed braces stay as text, because specs of older versions have them. */
  private String filled(String text) {
    int closed = text.lastIndexOf("}}");
    int open = text.indexOf("{{", closed < 0 ? 0 : closed + 2);
    String whole = open < 0 ? text : text.substring(0, open);
    return expand(whole, SPEC) + text.substring(whole.length());
  }

  /** Fills or checks one text; {@code place} names it without quoting it. */
  @FunctionalInterface
  private interface Filling {
    String of(String place, String text);
  }

  private static String named(String place, String text, Filling filling) {
    try {
      return text.contains("{{") ? filling.of(place, text) : text;
    } catch (TemplateException e) {
      throw new TemplateFailure(failed(place, e), "expanding " + place + ": " + e.explanation());
    }
  }

  private static Services.TaskSpec each(Services.TaskSpec spec, Filling filling) {
    Services.ContainerSpec container = spec.containerSpec();
    List<String> env = new ArrayList<>();
    for (String entry : container.env() == null ? List.<String>of() : container.env()) {
      Matcher name = VARIABLE.matcher(entry);
      env.add(named(name.lookingAt() ? "env " + name.group(1) : "env", entry, filling));
    }
    List<Containers.Mount> mounts = new ArrayList<>();
    for (Containers.Mount mount :
        container.mounts() == null ? List.<Containers.Mount>of() : container.mounts()) {
      mounts.add(each(mount, filling));
    }
    String host = container.hostname();
    return spec.with(
        container.filled(host == null ? null : named("hostname", host, filling), env, mounts),
        spec.runtime());
  }

  private static Containers.Mount each(Containers.Mount mount, Filling filling) {
    return new Containers.Mount(
        mount.type(),
        mount.source() == null ? null : named("mount source", mount.source(), filling),
        mount.target() == null ? null : named("mount target", mount.target(), filling),
        mount.readOnly(),
        mount.consistency(),
        mount.bindOptions(),
        volumeOptions(mount.volumeOptions(), filling),
        mount.tmpfsOptions(),
        mount.imageOptions());
  }

  /** Fills a volume's labels and driver options, such as its directory on a file server. */
  private static Containers.@Nullable VolumeOptions volumeOptions(
      Containers.@Nullable VolumeOptions options, Filling filling) {
    if (options == null) {
      return null;
    }
    Containers.LogDriver driver = options.driverConfig();
    return new Containers.VolumeOptions(
        options.noCopy(),
        values("volume label", options.labels(), filling),
        options.subpath(),
        driver == null
            ? null
            : new Containers.LogDriver(
                driver.name(), values("volume driver option", driver.options(), filling)));
  }

  private static @Nullable Map<String, String> values(
      String what, @Nullable Map<String, @Nullable String> texts, Filling filling) {
    if (texts == null) {
      return null;
    }
    Map<String, String> filled = new LinkedHashMap<>();
    for (Map.Entry<String, @Nullable String> entry : texts.entrySet()) {
      String text = entry.getValue();
      filled.put(
          entry.getKey(), text == null ? "" : named(what + " " + entry.getKey(), text, filling));
    }
    return filled;
  }
}
