package io.meshd.cli.service;

import io.meshd.api.Containers;
import io.meshd.api.Json;
import io.meshd.api.PlainText;
import io.meshd.api.Services;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.UpdateState;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.GoDuration;
import io.meshd.cli.task.TaskTable;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Formats a service for {@code service inspect --pretty}. */
final class ServiceText {
  private final StringBuilder out = new StringBuilder();
  private final Services.Service service;
  private final UnaryOperator<String> networkName;

  /**
   * @param networkName returns the name of a network by its ID
   */
  ServiceText(Services.Service service, UnaryOperator<String> networkName) {
    this.service = service;
    this.networkName = networkName;
  }

  String text() {
    line("");
    line("ID:\t\t" + service.id());
    line("Name:\t\t" + service.spec().name());
    values("Labels:", " ", "=", service.spec().labels());
    mode(service.spec().mode());
    status(service.updateStatus());
    placement(service.spec().taskTemplate().placement());
    update("Update", service.spec().updateConfig());
    update("Rollback", service.spec().rollbackConfig());
    container(service.spec().taskTemplate());
    logDriver(service.spec().taskTemplate().logDriver());
    resources(service.spec().taskTemplate().resources());
    networks(service.spec().taskTemplate().networks());
    endpoint();
    healthcheck(service.spec().taskTemplate().containerSpec());
    return out.append('\n').toString();
  }

  /**
   * Prints a line for each value, by name; nothing if there are none. The daemon keeps log options
   * as a client sent them, so a value may be null.
   */
  private void values(
      String heading, String indent, String sign, @Nullable Map<String, String> values) {
    if (values != null && !values.isEmpty()) {
      line(heading);
      new TreeMap<>(values)
          .forEach(
              (name, value) ->
                  line(indent + name + (value == null || value.isEmpty() ? "" : sign + value)));
    }
  }

  private void mode(Services.@Nullable ServiceMode mode) {
    if (mode != null && mode.globalJob() != null) {
      line("Service Mode:\tGlobal Job");
    } else if (mode != null && mode.replicatedJob() != null) {
      line("Service Mode:\tReplicated Job");
      line(" Replicas:\t" + number(mode.replicatedJob().totalCompletions()));
      line(" Max Concurrent: " + number(mode.replicatedJob().maxConcurrent()));
    } else if (mode == null || mode.global() == null) {
      line("Service Mode:\tReplicated");
      Long replicas =
          mode == null || mode.replicated() == null ? null : mode.replicated().replicas();
      field(" Replicas:\t", replicas);
    } else {
      line("Service Mode:\tGlobal");
    }
  }

  private void status(Services.@Nullable UpdateStatus status) {
    if (status == null || status.state() == null || status.state().isEmpty()) {
      return;
    }
    line("UpdateStatus:");
    line(" State:\t\t" + status.state());
    if (status.startedAt() != null) {
      line(" Started:\t" + HumanText.ago(status.startedAt()));
    }
    if (status.is(UpdateState.COMPLETED) && status.completedAt() != null) {
      line(" Completed:\t" + HumanText.ago(status.completedAt()));
    }
    line(" Message:\t" + (status.message() == null ? "" : status.message()));
  }

  private void placement(Services.@Nullable Placement placement) {
    line("Placement:");
    if (placement == null) {
      return;
    }
    List<String> constraints = placement.constraints();
    if (constraints != null && !constraints.isEmpty()) {
      line(" Constraints:\t[" + String.join(" ", constraints) + "]");
    }
    List<String> spreads =
        placement.preferences() == null
            ? List.of()
            : placement.preferences().stream().map(ServiceText::preference).toList();
    if (!spreads.isEmpty()) {
      line(" Preferences:   [" + String.join(" ", spreads) + "]");
    }
    Long max = placement.maxReplicas();
    if (max != null && max > 0) {
      line(" Max Replicas Per Node:   " + max);
    }
  }

  private static String preference(Map<String, Object> given) {
    Containers.SpreadOver spread =
        Json.MAPPER.convertValue(given, Containers.PlacementPreference.class).spread();
    return "spread=" + (spread == null ? "" : spread.descriptor());
  }

  private void update(String what, Services.@Nullable UpdateConfig config) {
    if (config == null) {
      return;
    }
    line(what + "Config:");
    line(" Parallelism:\t" + (config.parallelism() == null ? 0 : config.parallelism()));
    Long delay = config.delay();
    if (delay != null && delay > 0) {
      line(" Delay:\t\t" + new GoDuration(delay));
    }
    line(" On failure:\t" + (config.failureAction() == null ? "" : config.failureAction()));
    Long monitor = config.monitor();
    if (monitor != null && monitor > 0) {
      line(" Monitoring Period: " + new GoDuration(monitor));
    }
    Double ratio = config.maxFailureRatio();
    line(" Max failure ratio: " + plain(ratio == null ? 0 : ratio));
    String order = " %s order:".formatted(what);
    line(order + " ".repeat(20 - order.length()) + (config.order() == null ? "" : config.order()));
  }

  private static String plain(double number) {
    return number == 0 ? "0" : BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
  }

  private void container(Services.TaskSpec task) {
    Services.ContainerSpec container = task.containerSpec();
    line("ContainerSpec:");
    line(" Image:\t\t" + TaskTable.image(task, false));
    if (container == null) {
      return;
    }
    list(" Command:\t", container.command());
    list(" Args:\t\t", container.args());
    list(" Env:\t\t", container.env());
    field(" Dir:\t\t", container.dir());
    field(" Init:\t\t", container.init());
    field(" User: ", container.user());
    Services.HostAccess host = container.host();
    if (host != null) {
      list(" Devices:\t", host.devices());
      field(" Privileged:\t", host.privileged());
      field(" Shm size:\t", host.shmSize() == null ? null : HumanText.bytes(host.shmSize()));
      field(" Socket:\t", host.socket());
    }
    capabilities(container);
    values("SysCtls:", " ", ": ", container.sysctls());
    ulimits(container.ulimits());
    mounts(container.mounts());
    if (container.configs() != null && !container.configs().isEmpty()) {
      line("Configs:");
      container.configs().forEach(config -> file(config.file(), config.configName()));
    }
    if (container.secrets() != null && !container.secrets().isEmpty()) {
      line("Secrets:");
      container.secrets().forEach(secret -> file(secret.file(), secret.secretName()));
    }
  }

  private void capabilities(Services.ContainerSpec container) {
    List<String> add = Objects.requireNonNullElse(container.capabilityAdd(), List.of());
    List<String> drop = Objects.requireNonNullElse(container.capabilityDrop(), List.of());
    if (!add.isEmpty() || !drop.isEmpty()) {
      line("Capabilities:");
      field(" Add: ", String.join(", ", add));
      field(" Drop: ", String.join(", ", drop));
    }
  }

  private void ulimits(@Nullable List<Containers.Ulimit> limits) {
    Map<String, String> byName = new TreeMap<>();
    for (Containers.Ulimit limit : limits == null ? List.<Containers.Ulimit>of() : limits) {
      byName.put(String.valueOf(limit.name()), number(limit.soft()) + ":" + number(limit.hard()));
    }
    values("Ulimits:", " ", ": ", byName);
  }

  private void file(Services.@Nullable ReferenceFile file, @Nullable String source) {
    line(" Target:\t" + (file == null ? "" : Objects.requireNonNullElse(file.name(), "")));
    line("  Source:\t" + Objects.requireNonNullElse(source, ""));
  }

  /** Docker puts an empty line behind it. */
  private void logDriver(@Nullable Map<String, Object> given) {
    if (given != null) {
      Containers.LogDriver driver = Json.MAPPER.convertValue(given, Containers.LogDriver.class);
      line("Log Driver:");
      field(" Name:\t\t", driver.name());
      values(" LogOpts:", "  ", ":       ", driver.options());
      line("");
    }
  }

  private void list(String name, @Nullable List<String> values) {
    if (values != null && !values.isEmpty()) {
      line(name + String.join(" ", values) + " ");
    }
  }

  private void mounts(@Nullable List<Containers.Mount> mounts) {
    if (mounts == null || mounts.isEmpty()) {
      return;
    }
    line("Mounts:");
    for (Containers.Mount mount : mounts) {
      line(" Target:\t" + Objects.requireNonNullElse(mount.target(), ""));
      line("  Source:\t" + Objects.requireNonNullElse(mount.source(), ""));
      line("  ReadOnly:\t" + Boolean.TRUE.equals(mount.readOnly()));
      line("  Type:\t\t" + Objects.requireNonNullElse(mount.type(), ""));
    }
  }

  private void resources(@Nullable Map<String, Object> given) {
    if (given == null) {
      return;
    }
    line("Resources:");
    Containers.Resources resources = Json.MAPPER.convertValue(given, Containers.Resources.class);
    Containers.Reservations reserved = resources.reservations();
    if (reserved != null) {
      amounts("Reservations", reserved.nanoCpus(), reserved.memoryBytes(), null);
    }
    Containers.Limits limits = resources.limits();
    if (limits != null) {
      amounts("Limits", limits.nanoCpus(), limits.memoryBytes(), limits.pids());
    }
  }

  /** Prints nothing if all amounts are 0, which means no limit. */
  private void amounts(
      String what, @Nullable Long nanoCpus, @Nullable Long memoryBytes, @Nullable Long pids) {
    long cpu = number(nanoCpus);
    long memory = number(memoryBytes);
    long processes = number(pids);
    if (cpu > 0 || memory > 0 || processes > 0) {
      line(" " + what + ":");
    }
    if (cpu > 0) {
      line("  CPU:\t\t" + plain(cpu / 1e9));
    }
    if (memory > 0) {
      line("  Memory:\t" + HumanText.bytes(memory));
    }
    if (processes > 0) {
      line("  PIDs:\t\t" + processes);
    }
  }

  private void networks(@Nullable List<Services.NetworkAttachmentConfig> networks) {
    if (networks == null || networks.isEmpty()) {
      return;
    }
    List<String> names = networks.stream().map(n -> n.target()).sorted().map(networkName).toList();
    line("Networks: " + String.join(" ", names) + " ");
  }

  private void endpoint() {
    Services.ServiceEndpoint endpoint = service.endpoint();
    Services.EndpointSpec spec = endpoint == null ? null : endpoint.spec();
    line("Endpoint Mode:\t" + (spec == null || spec.mode() == null ? "" : spec.mode()));
    if (spec != null) {
      balancing(spec.balancing());
      access(spec);
    }
    List<PortConfig> ports = endpoint == null ? null : endpoint.ports();
    if (ports == null || ports.isEmpty()) {
      return;
    }
    out.append("Ports:");
    for (PortConfig port : ports) {
      portField(" PublishedPort = ", ServicePorts.published(port));
      portField("  Protocol = ", ServicePorts.protocol(port));
      portField("  TargetPort = ", port.targetPort());
      portField("  PublishMode = ", ServicePorts.mode(port));
      if (port.hostIp() != null) {
        portField("  HostIP = ", port.hostIp());
      }
      if (port.clientAddress() != null) {
        portField("  ClientAddress = ", port.clientAddress());
      }
      if (port.allow() != null) {
        portField("  Allow = ", clients(port.allow()));
      }
      if (port.floatingIps() != null) {
        portField("  FloatingIPs = ", String.join(" ", port.floatingIps()));
      }
    }
    line(" ");
  }

  private void access(Services.EndpointSpec spec) {
    field("Publish with dnsrr: ", spec.ingressDnsrr());
    Services.Policy policy = spec.policy();
    if (policy != null) {
      line("Policy:");
      field(" Allow from:\t", policy.allowFrom() == null ? null : clients(policy.allowFrom()));
      field(" Allow to:\t", policy.allowTo() == null ? null : clients(policy.allowTo()));
      field(" Mode:\t\t", policy.mode());
    }
    list("Routes:\t\t", spec.routes());
    field("Publish network:\t", spec.publishNetwork());
    field("Floating exclusive: ", spec.floatingExclusive());
    Services.FixedAddresses addresses = spec.addresses();
    if (addresses != null) {
      line("Fixed addresses:");
      list(" Virtual IPs:\t", addresses.virtualIps());
      list(" Slots:\t\t", addresses.slots());
    }
  }

  private static String clients(List<String> allowed) {
    return allowed.isEmpty() ? ServiceSetting.NOBODY : String.join(" ", allowed);
  }

  private void healthcheck(Services.@Nullable ContainerSpec container) {
    Containers.HealthConfig check = container == null ? null : container.healthcheck();
    if (check == null) {
      return;
    }
    line(" Healthcheck:");
    line("  Interval = " + new GoDuration(number(check.interval())));
    line("  Retries = " + number(check.retries()));
    line("  StartPeriod =\t" + new GoDuration(number(check.startPeriod())));
    out.append("  Timeout =\t").append(new GoDuration(number(check.timeout())));
    List<String> test = check.test();
    if (test != null && !test.isEmpty()) {
      out.append("\n  Tests:");
      test.forEach(word -> out.append("\n\t Test = ").append(PlainText.line(word)));
      out.append(' ');
    }
    line("");
  }

  private void balancing(Services.@Nullable Balancing balancing) {
    if (balancing == null) {
      return;
    }
    line("Balancing:");
    if (balancing.affinity() != null) {
      line(" Affinity:\t" + balancing.affinity());
    }
    field(" Prefer local:\t", balancing.preferLocal());
    if (balancing.preferSame() != null) {
      line(" Prefer same:\t" + balancing.preferSame());
    }
    if (balancing.weights() != null) {
      List<String> weights = new ArrayList<>();
      new TreeMap<>(balancing.weights()).forEach((node, n) -> weights.add(node + "=" + n));
      line(" Weights:\t" + String.join(" ", weights));
    }
    if (balancing.slowStart() != null) {
      line(" Slow start:\t" + new GoDuration(balancing.slowStart()));
    }
    field(" Eject:\t\t", balancing.ejectOutliers());
  }

  private static long number(@Nullable Long given) {
    return given == null ? 0 : given;
  }

  /** Adds a line, unless the value is missing or an empty text. */
  private void portField(String name, Object value) {
    out.append('\n').append(PlainText.line(name + value));
  }

  private void field(String name, @Nullable Object value) {
    if (value != null && !value.equals("")) {
      line(name + value);
    }
  }

  /** A label or another value must not begin a line. */
  private void line(String text) {
    out.append(text.replace("\n", "\\n")).append('\n');
  }
}
