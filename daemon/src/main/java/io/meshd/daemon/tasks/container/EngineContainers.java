package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import io.meshd.api.Containers;
import io.meshd.api.HostPermissions;
import io.meshd.api.Networks;
import io.meshd.daemon.tasks.engine.BridgeDevices;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.TaskContainers;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.HostPort;
import io.meshd.daemon.tasks.runtime.PayloadFolders;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, starts and inspects the containers of tasks. Every call blocks. After a {@link
 * RefusedException} another try would fail too; after any other error it may succeed.
 */
final class EngineContainers {
  private static final Logger LOG = LoggerFactory.getLogger(EngineContainers.class);

  /**
   * How long the Engine may take to create a container. Before it answers, it copies the image's
   * files into new volumes, which may be on another machine.
   */
  private static final Duration CREATE_LIMIT = Duration.ofMinutes(30);

  /**
   * Some Engines never finish a removal; another task, with another name, then replaces this one.
   */
  private static final Duration REMOVAL_LIMIT = Duration.ofSeconds(20);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /** Containers of a task's earlier runs that stay for their logs. */
  private static final int KEPT_RUNS = 4;

  private static final int SHORT_ID = 12;

  private final EngineCalls calls;
  private final ExistingContainers existing;
  private final EngineNetworks networks;
  final EngineImages images;
  final ChosenNames names;
  final FoundMounts mounts;
  final UsedSources sources;
  final BooleanSupplier diskFull;
  private final BindDirectories directories;
  private final LogLimit logLimit;
  private final Function<String, @Nullable String> registryAuth;
  private final PayloadFolders payloads;
  private final MountedSockets swarm;
  private final HostPermissions permissions;
  private final BridgeSteps bridges;

  /**
   * @param registryAuth finds the registry credentials for a task's image, by the task's ID
   * @param payloads writes the tasks' secrets and configs
   * @param swarm for containers that mount the Engine's socket
   */
  EngineContainers(
      Engine engine,
      Function<String, @Nullable String> registryAuth,
      PayloadFolders payloads,
      MountedSockets swarm,
      HostPermissions permissions,
      BridgeSteps bridges,
      UsedSources sources,
      DiskSavers savers) {
    this.sources = sources;

    this.bridges = bridges;
    this.permissions = permissions;
    this.swarm = swarm;
    this.payloads = payloads;
    this.registryAuth = registryAuth;
    this.calls = new EngineCalls(engine);
    this.directories = new BindDirectories(calls);
    this.existing = new ExistingContainers(calls);
    this.networks = new EngineNetworks(calls);
    this.images = new EngineImages(calls, savers.images());
    this.logLimit = new LogLimit(calls, savers.limitsLogs());
    this.diskFull = savers.diskFull();
    this.names = new ChosenNames(calls);
    this.mounts = new FoundMounts(calls);
  }

  /**
   * The state of a container.
   *
   * @param imageId sha256:...
   * @param status created, running, paused, restarting, removing, exited, dead
   * @param error why it could not be started, or empty
   * @param health starting, healthy, unhealthy; empty without a health check
   * @param ports of the node that lead to the container
   * @param stopSignal of the image or the service; empty if neither has one
   */
  record ContainerState(
      String id,
      String imageId,
      String status,
      int pid,
      int exitCode,
      boolean oomKilled,
      String error,
      String health,
      @Nullable FailedCheck failedCheck,
      List<HostPort> ports,
      Instant startedAt,
      Instant finishedAt,
      String stopSignal) {
    boolean runs() {
      return pid > 0
          && (status.equals("running") || status.equals("paused") || status.equals("restarting"));
    }

    boolean fresh() {
      return status.equals("created");
    }
  }

  /**
   * Makes the task's container, with image, networks and files. Removes containers of earlier
   * attempts.
   *
   * @param pulling gets the duration of the image's pull, see {@link EngineImages#ensure}
   * @return the container's ID
   */
  String create(DesiredTask task, LongConsumer pulling) throws IOException {
    DesiredContainer asked = swarm.mountedBy(Objects.requireNonNull(task.container()));
    Map<String, Object> hostAccess =
        HostAccessConfig.of(asked.spec().containerSpec().host(), permissions);
    List<PayloadFolders.Binding> files = payloads.write(task.id());
    if (files.isEmpty() && asked.hasPayloads()) {
      throw lackOfPayloads();
    }
    DesiredContainer container = asked.with(files);
    images.ensureAll(task.serviceId(), container, registryAuth.apply(task.id()), pulling);
    if (ComposeImages.concern(container)) {
      container =
          ComposeImages.complete(
              task, container, calls.get("/images/" + container.image() + "/json"));
    }
    prepareEgress(container);
    List<String> joined = new ArrayList<>();
    for (DesiredContainer.Network network : container.networks()) {
      joined.add(networks.ensure(network));
    }
    for (Map.Entry<String, Networks.CreateRequest> network : container.nodeLocal().entrySet()) {
      networks.ensure(network.getKey(), network.getValue());
      joined.add(network.getValue().name());
    }
    coverBridges(container);
    swarm.checkVolumes(container, calls);
    prepareSources(task);
    CreateRequest request = new CreateRequest(task, withProtectedSources(task, container));
    String id =
        logLimit.create(
            request.body(joined.isEmpty() ? null : joined.getFirst(), hostAccess),
            body -> make(task, body));
    for (int i = 1; i < joined.size(); i++) {
      var _ =
          calls.post(
              "/networks/" + Engine.encoded(joined.get(i)) + "/connect",
              Map.of("Container", id, "EndpointConfig", request.endpoint(i)));
    }
    return id;
  }

  /** Keeps the Engine from creating a slot's directory again, which {@code docker start} would. */
  private DesiredContainer withProtectedSources(DesiredTask task, DesiredContainer container)
      throws IOException {
    if (container.mounts().stream().noneMatch(BindDirectories::isCreated)) {
      return container;
    }
    List<String> kinds = mounts.of(task);
    List<Containers.Mount> result = new ArrayList<>();
    for (Containers.Mount mount : container.mounts()) {
      boolean keeps = BindDirectories.isCreated(mount) && sources.protects(task, kinds, mount);
      result.add(keeps ? BindDirectories.withoutCreation(mount) : mount);
    }
    return container.withMounts(result);
  }

  /** Call it before a task's container is created or started again. */
  void prepareSources(DesiredTask task) throws IOException {
    sources.requirePresent(task);
    directories.createMissing(Objects.requireNonNull(task.container()).mounts());
  }

  /** Restores what a task's stopped container needs of this node, as after a reboot. */
  void prepareRestart(DesiredTask task) throws IOException {
    DesiredContainer container = swarm.mountedBy(Objects.requireNonNull(task.container()));
    var _ = HostAccessConfig.of(container.spec().containerSpec().host(), permissions);
    if (!payloads.restore(task.id()) && container.hasPayloads()) {
      throw lackOfPayloads();
    }
    prepareEgress(container);
    coverBridges(container);
  }

  /** Keeps a task's specification for the next daemon. */
  void keepSpec(DesiredTask task) throws IOException {
    payloads.specs().keep(task);
  }

  /** After a crash or a change of role, the node's state can be older than the task for a while. */
  private static IOException lackOfPayloads() {
    return new IOException("this node has not received the task's secrets and configs yet");
  }

  private void prepareEgress(DesiredContainer container) {
    if (container.networks().stream().anyMatch(network -> !network.internal())) {
      bridges.prepareEgress().run();
    }
  }

  private void coverBridges(DesiredContainer container) throws IOException {
    if (!container.nodeLocal().isEmpty()) {
      bridges.cover().accept(BridgeDevices.in(calls.get(BridgeDevices.LIST)));
    }
  }

  /**
   * Makes a container in place of those of earlier attempts and runs. The Engine may still be
   * making or removing an earlier one, for example since before meshd was restarted. A container
   * can be removed only when its volumes are filled, and not twice at the same time.
   */
  private String make(DesiredTask task, Object body) throws IOException {
    String path = "/containers/create?name=" + Engine.encoded(task.name());
    long begin = System.nanoTime();
    for (boolean first = true; ; first = false) {
      try {
        if (!first) { // most tasks have no earlier container
          clearName(task);
        }
        JsonNode created = calls.post(path, body, CREATE_LIMIT);
        // For example about a limit that the kernel does not support.
        created
            .path("Warnings")
            .forEach(warning -> LOG.warn("task {}: {}", task.name(), warning.asText()));
        return created.path("Id").asText();
      } catch (RefusedException e) {
        Duration patience =
            e.nameTaken() ? CREATE_LIMIT : e.alreadyRemoving() ? REMOVAL_LIMIT : Duration.ZERO;
        if (System.nanoTime() - begin >= patience.toNanos()) {
          throw e;
        }
      }
      try {
        Thread.sleep(first ? Duration.ZERO : RETRY_INTERVAL);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("the task is being stopped");
      }
    }
  }

  /**
   * Removes containers of earlier attempts, and renames that of the last run. While the cluster has
   * no leader, a task that ends runs again as the same task.
   */
  private void clearName(DesiredTask task) throws IOException {
    int runs = 0;
    for (JsonNode earlier : existing.listed(CreateRequest.LABEL + "=" + task.id())) {
      String id = earlier.path("Id").asText();
      if (!hasRun(earlier) || ++runs > KEPT_RUNS) {
        existing.remove(id, true);
      } else if (earlier.path("Names").path(0).asText().equals("/" + task.name())) {
        String name = nameOfEarlierRun(id, task.name());
        var _ = calls.post("/containers/" + id + "/rename?name=" + Engine.encoded(name), null);
      }
    }
  }

  static String nameOfEarlierRun(String id, String taskName) {
    return id.substring(0, Math.min(SHORT_ID, id.length())) + "." + taskName;
  }

  private static boolean hasRun(JsonNode container) {
    return container.path("State").asText().equals("exited");
  }

  /**
   * The containers in which a task ran before, the oldest first.
   *
   * @param present ID of the task's container, which is left out, or null
   */
  List<String> earlierRuns(String taskId, @Nullable String present) throws IOException {
    List<String> runs = new ArrayList<>();
    for (JsonNode container : existing.listed(CreateRequest.LABEL + "=" + taskId)) {
      String id = container.path("Id").asText();
      if (hasRun(container) && !id.equals(present)) {
        runs.addFirst(id);
      }
    }
    return runs;
  }

  /** Starts a container, unless it runs. */
  void start(String id) throws IOException {
    try {
      var _ = calls.post("/containers/" + id + "/start", null);
    } catch (RefusedException e) {
      if (!e.notModified()) {
        throw e;
      }
    }
  }

  /** Reads the state of a task's container whose ID is not known; null if there is none. */
  @Nullable ContainerState inspect(DesiredTask task) throws IOException {
    ContainerState named = inspect(task.name());
    if (named != null) {
      return named;
    }
    for (JsonNode container : existing.listed(CreateRequest.LABEL + "=" + task.id())) {
      if (TaskContainers.holdsName(container)) {
        return inspect(container.path("Id").asText());
      }
    }
    return null;
  }

  /** Reads a container's state; null if there is no such container. */
  @Nullable ContainerState inspect(String id) throws IOException {
    JsonNode found = calls.find("/containers/" + id + "/json");
    if (found == null) {
      return null;
    }
    JsonNode state = found.path("State");
    String health = state.path("Health").path("Status").asText("");
    return new ContainerState(
        found.path("Id").asText(),
        found.path("Image").asText(),
        state.path("Status").asText(),
        state.path("Pid").asInt(),
        state.path("ExitCode").asInt(),
        state.path("OOMKilled").asBoolean(),
        EngineErrors.withoutSecrets(state.path("Error").asText("")),
        health.equals("none") ? "" : health,
        FailedCheck.last(state.path("Health")),
        ports(found.path("NetworkSettings").path("Ports")),
        time(state.path("StartedAt")),
        time(state.path("FinishedAt")),
        found.at("/Config/StopSignal").asText(""));
  }

  /** The Engine has the year 1 for a time that it does not know. */
  private static Instant time(JsonNode text) {
    try {
      return Comparators.max(Instant.parse(text.asText()), Instant.EPOCH);
    } catch (DateTimeParseException _) {
      return Instant.EPOCH;
    }
  }

  /** Parses {@code {"80/tcp": [{"HostIp": "0.0.0.0", "HostPort": "32768"}, ...]}}, without IPv6. */
  private static List<HostPort> ports(JsonNode all) {
    List<HostPort> ports = new ArrayList<>();
    all.properties()
        .forEach(
            entry -> {
              String[] target = entry.getKey().split("/", 2);
              for (JsonNode binding : entry.getValue()) {
                String ip = binding.path("HostIp").asText();
                if (!ip.contains(":")) {
                  ports.add(
                      new HostPort(
                          target[1],
                          ip.isEmpty() || ip.equals("0.0.0.0") ? null : ip,
                          binding.path("HostPort").asInt(),
                          Integer.parseInt(target[0])));
                }
              }
            });
    return ports;
  }

  ExistingContainers existing() {
    return existing;
  }

  EngineNetworks networks() {
    return networks;
  }

  ExitCauses exitCauses() {
    return new ExitCauses(calls);
  }
}
