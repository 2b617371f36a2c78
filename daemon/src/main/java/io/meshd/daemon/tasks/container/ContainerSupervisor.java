package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.HostPermissions;
import io.meshd.api.TaskHealth;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineEvents;
import io.meshd.daemon.tasks.runtime.AbstractTaskRuntime;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.HeldSlots;
import io.meshd.daemon.tasks.runtime.ImageStore;
import io.meshd.daemon.tasks.runtime.PayloadFolders;
import io.meshd.daemon.tasks.runtime.RestartPermit;
import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.daemon.tasks.runtime.TaskSpecFiles;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The runtime for container tasks. */
public final class ContainerSupervisor extends AbstractTaskRuntime<ContainerTask> {
  private static final Map<String, List<String>> EVENTS =
      Map.of(
          "type", List.of("container"),
          "label", List.of(CreateRequest.LABEL),
          "event", List.of("start", "kill", "die", "destroy", "health_status", "pause", "unpause"));

  private final Path folder;
  private final Engine engine;
  private final EngineContainers containers;
  private final TaskStatus.Listener listener;
  private final EngineEvents events;
  private final OrphanContainers orphans;
  private final KeptVolumes kept;
  private final PayloadFolders payloads;
  private final MountedSockets swarm;
  private final ContainerTask.Limits limits;

  /**
   * Continues the tasks of an earlier daemon.
   *
   * @param folder holds a file for each task, below the data folder
   * @param registryAuth finds the registry credentials for a task's image, by the task's ID: the
   *     value of {@code X-Registry-Auth}, or null; secret
   * @param payloads writes the tasks' secrets and configs
   * @param swarm for tasks that mount the Engine's socket
   * @param listener told only later changes; {@link #status} gives the present state
   */
  public ContainerSupervisor(
      Path folder,
      Engine engine,
      Function<String, @Nullable String> registryAuth,
      PayloadFolders payloads,
      MountedSockets swarm,
      HostPermissions permissions,
      BridgeSteps bridges,
      HeldSlots slots,
      DiskSavers savers,
      TaskStatus.Listener listener)
      throws IOException {
    this(
        folder,
        engine,
        registryAuth,
        payloads,
        swarm,
        permissions,
        bridges,
        slots,
        savers,
        listener,
        ContainerTask.Limits.ORDINARY);
  }

  /** Continues the tasks with other limits. */
  ContainerSupervisor(
      Path folder,
      Engine engine,
      Function<String, @Nullable String> registryAuth,
      PayloadFolders payloads,
      MountedSockets swarm,
      HostPermissions permissions,
      BridgeSteps bridges,
      HeldSlots slots,
      DiskSavers savers,
      TaskStatus.Listener listener,
      ContainerTask.Limits limits)
      throws IOException {
    this.folder = folder;
    this.limits = limits;
    this.engine = engine;
    this.containers =
        new EngineContainers(
            engine,
            registryAuth,
            payloads,
            swarm,
            permissions,
            bridges,
            new UsedSources(folder, engine, slots),
            savers);
    this.swarm = swarm;
    this.payloads = payloads;
    this.listener = listener;
    this.kept = new KeptVolumes(folder);
    this.orphans =
        new OrphanContainers(
            engine,
            containers,
            kept,
            this::knows,
            id -> findEnded(id) != null,
            this::networksInUse,
            this::networksAreKnown);
    this.events =
        new EngineEvents(engine, "container-events", EVENTS, this::lookAtAll, this::onEvent);
    for (ContainerFile file : ContainerFile.all(folder)) {
      try {
        manage(payloads.specs().restore(file.read(), file::write), file);
      } catch (DurableFiles.CorruptFileException _) {
        recover(file);
      }
    }
    events.start();
  }

  /**
   * Replaces a corrupt file. A container that may be running stays a task, and so keeps its
   * allow-lists. Its name stands for its ID until the Engine responds.
   */
  private void recover(ContainerFile file) throws IOException {
    DesiredTask task = payloads.specs().find(file.taskId());
    DurableFiles.setAside(file.path(), file.path());
    if (task == null) {
      file.delete();
      return;
    }
    StoredTask stored =
        StoredTask.accepted(task, null)
            .withContainer(task.name())
            .to(TaskStatus.Phase.STARTING, "starting", null);
    file.write(stored);
    manage(stored, file);
  }

  private void manage(StoredTask stored, ContainerFile file) {
    ContainerTask managed = new ContainerTask(stored, file, containers, listener, limits);
    put(managed);
    if (!stored.phase().terminal()) {
      managed.begin();
    }
  }

  /** The IDs of the tasks whose containers are paused. */
  public List<String> paused() {
    return all().stream().filter(ContainerTask::isPaused).map(t -> t.stored().task().id()).toList();
  }

  private void onEvent(JsonNode event) {
    boolean signal = event.path("Action").asText().equals("kill");
    with(taskOf(event), signal ? task -> task.onSignal(event) : ContainerTask::look);
    if (event.path("Action").asText().equals("start") && findEnded(taskOf(event)) != null) {
      orphans.soon();
    }
  }

  private static String taskOf(JsonNode event) {
    return event.path("Actor").path("Attributes").path(CreateRequest.LABEL).asText();
  }

  /** Looks at all containers when the Engine answers again, as any may differ, and when it goes. */
  private void lookAtAll(boolean answers) {
    all().forEach(ContainerTask::onEngineChange);
    if (answers) {
      orphans.soon();
    }
  }

  private List<String> networksInUse() {
    List<String> ids = new ArrayList<>();
    for (StoredTask stored : allStored()) {
      if (stored.devices()) {
        stored.task().networks().forEach(network -> ids.add(network.networkId()));
      }
      DesiredContainer container = stored.task().container();
      if (container != null && !stored.phase().terminal()) {
        ids.addAll(container.nodeLocal().keySet());
      }
    }
    return ids;
  }

  /** After a reboot, the outline of a task that will run again lacks its node-local networks. */
  private boolean networksAreKnown() {
    return allStored().stream()
        .filter(stored -> stored.restarts() != null && !stored.phase().terminal())
        .noneMatch(stored -> TaskSpecFiles.isOutline(stored.task()));
  }

  @Override
  public void keepContainer(String taskId, RestartPermit permit) {
    with(taskId, task -> task.kept.setPermit(permit));
  }

  @Override
  public @Nullable Path netns(String taskId) {
    ContainerTask managed = find(taskId);
    return managed == null ? null : managed.netns();
  }

  @Override
  public boolean attachesInterfaces(String taskId) {
    return true;
  }

  @Override
  public void prepare(DesiredTask task) throws IOException {
    if (!knows(task.id())) {
      StoredTask stored = StoredTask.accepted(task, null);
      ContainerFile file = ContainerFile.of(folder, task.id());
      payloads.specs().keep(task);
      file.write(stored);
      listener.onStatus(task.id(), stored.status());
      manage(stored, file);
    }
  }

  @Override
  public void connect(String taskId) {
    // The Engine connects the container, by meshd's network plugin.
  }

  @Override
  public void release(String taskId) throws IOException {
    if (findEnded(taskId) != null) {
      payloads.empty(taskId);
    }
    with(taskId, ContainerTask::release);
  }

  @Override
  public void forget(String taskId) throws IOException {
    if (findEnded(taskId) != null) {
      kept.save();
      payloads.remove(taskId);
      ContainerFile.of(folder, taskId).delete();
      payloads.specs().remove(taskId);
      remove(taskId);
      orphans.soon();
    }
  }

  @Override
  public void reset(String taskId) throws IOException {
    ContainerTask ended = findEnded(taskId);
    if (ended == null) {
      return;
    }
    StoredTask stored = ended.stored().again(null);
    ContainerFile file = ContainerFile.of(folder, taskId);
    file.write(stored);
    listener.onStatus(taskId, stored.status());
    manage(stored, file);
  }

  @Override
  public void logs(String taskId, Selection selection, LogSink sink)
      throws IOException, InterruptedException {
    ContainerTask task = require(taskId);
    StoredTask stored = task.stored();
    var container = stored.task().container();
    if (container == null) {
      return;
    }
    List<String> runs = new ArrayList<>();
    if (!stored.earlierRuns().isEmpty()) {
      runs.addAll(containers.earlierRuns(taskId, stored.containerId()));
    }
    if (stored.containerId() != null) {
      runs.add(stored.containerId());
    }
    boolean tty = Boolean.TRUE.equals(container.spec().containerSpec().tty());
    if (selection.follow() && stored.restarts() != null && stored.containerId() != null) {
      new ContinuedLog(new ContainerLog(engine, stored.containerId(), tty), task, selection, sink)
          .follow();
    } else {
      read(runs, tty, selection, sink);
    }
    if ((task.stored().isUnhealthy() || TaskHealth.UNHEALTHY.matches(task.stored().health()))
        && !runs.isEmpty()) {
      EngineContainers.ContainerState last = containers.inspect(runs.getLast());
      if (last != null && last.failedCheck() != null) {
        last.failedCheck().writeTo(sink, selection);
      }
    }
  }

  /** Reads the logs of these containers, the oldest first, as if they were one. */
  private void read(List<String> runs, boolean tty, Selection selection, LogSink sink)
      throws IOException {
    if (runs.isEmpty()) {
      return;
    }
    ContainerLog last = new ContainerLog(engine, runs.getLast(), tty);
    int tail = selection.tail();
    if (tail > 0 && runs.size() > 1) {
      AtomicInteger lines = new AtomicInteger();
      last.read(selection.withoutFollow(), _ -> lines.incrementAndGet());
      tail = Math.max(0, tail - lines.get());
    }
    if (tail != 0) {
      read(runs.subList(0, runs.size() - 1), tty, selection.withoutFollow().withTail(tail), sink);
    }
    last.read(selection, sink);
  }

  public ImageStore images() {
    return containers.images;
  }

  /** Says which slot has lost its data in that source, and what to do; null if none has. Blocks. */
  public @Nullable String findLoss(SourceContents.Source source) throws IOException {
    return containers.sources.findLoss(source);
  }

  /** Whether that volume or path exists on this node. Blocks. */
  public boolean hasSource(SourceContents.Source source) throws IOException {
    return containers.sources.exists(source);
  }

  /** Records the volumes that a move has copied here as the slot's data. Blocks. */
  public void recordCopies(String serviceId, long slot, List<String> volumes) throws IOException {
    containers.sources.recordCopies(serviceId, slot, volumes);
  }

  /** Lets the slot start with whatever this node has in its sources now. Blocks. */
  public void acceptSources(String serviceId, long slot, List<SourceContents.Source> own)
      throws IOException {
    containers.sources.accept(serviceId, slot, own);
    all().stream()
        .filter(task -> task.stored().task().serviceId().equals(serviceId))
        .forEach(ContainerTask::recordMountsAgain);
  }

  /** Removes the containers of all tasks, for a node that leaves its cluster. */
  public void removeContainers() throws IOException {
    containers.sources.clear();
    kept.save();
    orphans.removeAll();
  }

  /** Takes this node's labels from each state, before a task is forgotten by it. Does not block. */
  public void onNodeLabels(@Nullable Map<String, String> labels) {
    kept.add(ComposeLabels.convertedVolumes(labels));
  }

  /** Takes the IDs of the cluster's networks from each state. Does not block. */
  public void onNetworks(Set<String> ids) {
    if (containers.networks().follow(ids)) {
      orphans.soon();
    }
  }

  /** Stops watching the containers, which run on. */
  @Override
  public void close() {
    events.close();
    orphans.close();
    all().forEach(ContainerTask::close);
    swarm.keepFor(
        () ->
            allStored().stream()
                .filter(stored -> !stored.phase().terminal())
                .map(StoredTask::task));
  }
}
