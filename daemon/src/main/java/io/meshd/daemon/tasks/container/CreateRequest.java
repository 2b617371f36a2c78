package io.meshd.daemon.tasks.container;

import com.google.common.math.LongMath;
import io.meshd.api.Containers;
import io.meshd.api.Json;
import io.meshd.api.OneOffs;
import io.meshd.api.Services;
import io.meshd.api.settings.LabelKeys;
import io.meshd.daemon.host.link.NodeNamespace;
import io.meshd.daemon.host.linux.ResolvConf;
import io.meshd.daemon.tasks.plugin.PluginOptions;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the body of {@code POST /containers/create} for a task (Docker Engine API,
 * "ContainerCreate"). Leaves out what the user did not set, so that the image decides. Pure.
 */
final class CreateRequest {
  /** Label with the task's ID on all containers of this runtime, even of an earlier cluster. */
  static final String LABEL = LabelKeys.TASK;

  private final DesiredTask task;
  private final DesiredContainer container;
  private final Services.ContainerSpec spec;

  CreateRequest(DesiredTask task, DesiredContainer container) {
    this.task = task;
    this.container = container;
    this.spec = container.spec().containerSpec();
  }

  /**
   * @param network the Engine's name of the task's first network, or null where it has none; see
   *     {@link #endpoint} for the order
   * @param hostAccess the result of {@link HostAccessConfig}
   */
  Map<String, Object> body(@Nullable String network, Map<String, Object> hostAccess) {
    Map<String, Object> body = new LinkedHashMap<>();
    body.put("Image", container.image());
    Map<String, String> labels = new LinkedHashMap<>(container.labels());
    labels.put(LABEL, task.id());
    body.put("Labels", labels);
    put(body, "Entrypoint", spec.command());
    put(body, "Cmd", spec.args());
    put(body, "Env", spec.env());
    put(body, "Hostname", spec.hostname());
    put(body, "User", spec.user());
    put(body, "WorkingDir", spec.dir());
    put(body, "Tty", spec.tty());
    put(body, "OpenStdin", spec.openStdin());
    if (OneOffs.is(task.serviceId())) {
      body.put("StdinOnce", true); // its input ends with that of its client
    }
    put(body, "StopSignal", spec.stopSignal());
    // For docker stop and the Engine's shutdown. The Engine counts in seconds.
    body.put("StopTimeout", Math.ceilDiv(task.stopGraceNanos(), 1_000_000_000L));
    put(body, "Healthcheck", spec.healthcheck());
    Map<String, Object> exposed = new LinkedHashMap<>();
    task.hostPorts().forEach(port -> exposed.put(PortBindings.key(port), Map.of()));
    put(body, "ExposedPorts", exposed);
    body.put("HostConfig", hostConfig(network, hostAccess));
    if (network != null) {
      body.put("NetworkingConfig", Map.of("EndpointsConfig", Map.of(network, endpoint(0))));
    }
    return body;
  }

  /** The endpoint settings for one of the task's networks: overlays, then node-local ones. */
  Map<String, Object> endpoint(int index) {
    int overlays = task.networks().size();
    if (index >= overlays) {
      return nodeLocalEndpoint(List.copyOf(container.nodeLocal().keySet()).get(index - overlays));
    }
    DesiredTask.TaskNetwork network = task.networks().get(index);
    Map<String, String> options =
        new LinkedHashMap<>(
            Objects.requireNonNullElse(attachment(network.networkId()).driverOpts(), Map.of()));
    options.put(PluginOptions.TASK, task.id());
    return Map.of("IPAMConfig", Map.of("IPv4Address", network.address()), "DriverOpts", options);
  }

  /**
   * Names the service only if it is on no overlay: the Engine's names would hide its virtual IP.
   */
  private Map<String, Object> nodeLocalEndpoint(String networkId) {
    Services.NetworkAttachmentConfig attachment = attachment(networkId);
    Map<String, Object> endpoint = new LinkedHashMap<>();
    put(endpoint, "DriverOpts", attachment.driverOpts());
    if (container.networks().stream().noneMatch(DesiredContainer.Network::named)
        && !OneOffs.is(task.serviceId())) {
      List<String> aliases = new ArrayList<>(List.of(task.serviceName()));
      aliases.addAll(Objects.requireNonNullElse(attachment.aliases(), List.of()));
      endpoint.put("Aliases", aliases);
    }
    return endpoint;
  }

  /** The spec's settings for a network; none for {@code ingress}, which no spec names. */
  private Services.NetworkAttachmentConfig attachment(String networkId) {
    return Stream.ofNullable(container.spec().networks())
        .flatMap(List::stream)
        .filter(one -> one.target().equals(networkId))
        .findFirst()
        .orElse(new Services.NetworkAttachmentConfig(networkId, null, null));
  }

  private Map<String, Object> hostConfig(@Nullable String network, Map<String, Object> hostAccess) {
    Map<String, Object> host = new LinkedHashMap<>(hostAccess);
    String other = task.onHostNetwork() ? "host" : "default";
    host.put("NetworkMode", network == null ? other : network);
    host.put("RestartPolicy", Map.of("Name", "no"));
    put(host, "Dns", nameservers());
    put(host, "DnsSearch", task.names().search());
    put(host, "DnsOptions", task.names().options());
    put(host, "ExtraHosts", extraHosts(task.names().hosts()));
    put(host, "PortBindings", PortBindings.of(task.hostPorts()));
    put(host, "Mounts", spec.mounts());
    put(host, "GroupAdd", spec.groups());
    put(host, "Init", spec.init());
    put(host, "ReadonlyRootfs", spec.readOnly());
    put(host, "OomScoreAdj", spec.oomScoreAdj());
    put(host, "Sysctls", spec.sysctls());
    put(host, "CapAdd", spec.capabilityAdd());
    put(host, "CapDrop", droppedCapabilities());
    put(host, "Ulimits", spec.ulimits());
    put(host, "SecurityOpt", securityOptions(spec.privileges()));
    String console = container.labels().getOrDefault(OneOffs.CONSOLE_SIZE, "");
    if (console.matches("\\d{1,5},\\d{1,5}")) {
      host.put("ConsoleSize", Stream.of(console.split(",", 2)).map(Integer::valueOf).toList());
    }
    logging(host);
    resources(host);
    return host;
  }

  /**
   * The servers that the Engine asks for external names; empty for its own setting. On overlays
   * meshd is that server in three cases where the Engine would break a rule:
   *
   * <ul>
   *   <li>The task has resolvers outside its loopback. The Engine does not reach those that only
   *       the node reaches ({@code dns.TaskUpstreams}).
   *   <li>All its networks are internal. Older Engines would ask a resolver on the host's loopback
   *       (CVE-2024-29018), also while meshd is stopped.
   *   <li>Its egress is restricted. The Engine asks from the task's namespace, so the node's
   *       resolvers would have to be on the list.
   * </ul>
   */
  private List<String> nameservers() {
    if (container.networks().stream().noneMatch(DesiredContainer.Network::named)) {
      return task.names().nameservers();
    }
    Containers.DnsConfig dns =
        Json.MAPPER.convertValue(spec.dnsConfig(), Containers.DnsConfig.class);
    List<String> own = dns == null || dns.nameservers() == null ? List.of() : dns.nameservers();
    List<String> servers = new ArrayList<>(ResolvConf.loopback(own));
    if (own.isEmpty()
        ? (isInternalOnly() || task.hasRestrictedEgress())
        : servers.size() < own.size()) {
      servers.addFirst(NodeNamespace.RESOLVER);
    }
    return servers;
  }

  private boolean isInternalOnly() {
    return container.networks().stream().allMatch(one -> one.internal() || !one.named())
        && container.nodeLocal().values().stream()
            .allMatch(one -> Boolean.TRUE.equals(one.internal()));
  }

  /** Packet sockets would bypass the rules of {@code allow-to}. */
  private List<String> droppedCapabilities() {
    List<String> dropped =
        new ArrayList<>(Objects.requireNonNullElse(spec.capabilityDrop(), List.of()));
    if (task.hasRestrictedEgress()) {
      dropped.add("CAP_NET_RAW");
    }
    return dropped;
  }

  private void logging(Map<String, Object> host) {
    Map<String, Object> asked = container.spec().logDriver();
    if (asked != null) {
      Containers.LogDriver driver = Json.MAPPER.convertValue(asked, Containers.LogDriver.class);
      Map<String, Object> config = new LinkedHashMap<>();
      put(config, "Type", driver.name());
      put(config, "Config", driver.options());
      put(host, "LogConfig", config);
    }
  }

  /**
   * The limits only: reservations decide where the task runs, and the Engine refuses small ones.
   */
  private void resources(Map<String, Object> host) {
    Map<String, Object> asked = container.spec().resources();
    if (asked == null) {
      return;
    }
    Containers.Resources resources = Json.MAPPER.convertValue(asked, Containers.Resources.class);
    Containers.Limits limits = resources.limits();
    if (limits != null) {
      put(host, "NanoCpus", limits.nanoCpus());
      put(host, "Memory", limits.memoryBytes());
      put(host, "PidsLimit", limits.pids());
      Long swap = resources.swapBytes();
      if (swap != null && limits.memoryBytes() != null) {
        // The Engine's number includes the memory.
        host.put("MemorySwap", swap < 0 ? -1 : LongMath.saturatedAdd(limits.memoryBytes(), swap));
      }
    }
    put(host, "MemorySwappiness", resources.memorySwappiness());
  }

  /** Converts lines of a hosts file, address first, to {@code name:address}. */
  private static List<String> extraHosts(List<String> lines) {
    List<String> hosts = new ArrayList<>();
    for (String line : lines) {
      String[] words = line.strip().split("\\s+", -1);
      for (int i = 1; i < words.length; i++) {
        hosts.add(words[i] + ":" + words[0]);
      }
    }
    return hosts;
  }

  private static List<String> securityOptions(Containers.@Nullable Privileges privileges) {
    List<String> options = new ArrayList<>();
    if (privileges == null) {
      return options;
    }
    if (Boolean.TRUE.equals(privileges.noNewPrivileges())) {
      options.add("no-new-privileges=true");
    }
    Containers.AppArmor appArmor = privileges.appArmor();
    if (appArmor != null && "disabled".equals(appArmor.mode())) {
      options.add("apparmor=unconfined");
    }
    Containers.Seccomp seccomp = privileges.seccomp();
    if (seccomp != null && "unconfined".equals(seccomp.mode())) {
      options.add("seccomp=unconfined");
    }
    if (seccomp != null && seccomp.profile() != null && "custom".equals(seccomp.mode())) {
      // Requests may contain the profile with line breaks, and the state keeps them.
      String base64 = seccomp.profile().replaceAll("[\\r\\n]", "");
      byte[] profile = Base64.getDecoder().decode(base64);
      options.add("seccomp=" + new String(profile, StandardCharsets.UTF_8));
    }
    Containers.SeLinuxContext context = privileges.seLinuxContext();
    if (context != null) {
      if (Boolean.TRUE.equals(context.disable())) {
        options.add("label=disable");
      }
      label(options, "user", context.user());
      label(options, "role", context.role());
      label(options, "type", context.type());
      label(options, "level", context.level());
    }
    return options;
  }

  private static void label(List<String> options, String name, @Nullable String value) {
    if (value != null && !value.isEmpty()) {
      options.add("label=" + name + ":" + value);
    }
  }

  /** Adds a setting, unless it is null or empty. */
  private static void put(Map<String, Object> into, String name, @Nullable Object value) {
    boolean nothing =
        switch (value) {
          case null -> true;
          case List<?> list -> list.isEmpty();
          case Map<?, ?> map -> map.isEmpty();
          case String text -> text.isEmpty();
          default -> false;
        };
    if (!nothing && value != null) {
      into.put(name, value);
    }
  }
}
