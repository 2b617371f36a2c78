package io.meshd.daemon.rest.move;

import io.meshd.api.Containers;
import io.meshd.api.Json;
import io.meshd.api.Moves;
import io.meshd.api.SourceKind;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.cluster.control.NodeReader;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.template.TaskTemplates;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/** Asks the nodes of a move, before anything stops, whether the copy and the task can start. */
record MoveReadiness(NodeReader nodes, MoveChecks checks) {
  /** A forwarded call must respond within 30 seconds. */
  private static final Duration LIMIT = Duration.ofSeconds(25);

  private static final int MAX_RESPONSE_BYTES = 1 << 20;

  /** For a move without a copy. If it stops nothing, it must be able to end any wait. */
  void requireForStart() throws InterruptedException {
    MovedSlot slot = checks.slot();
    if (ServiceSpecs.container(slot.service().spec())
        && slot.tasks().stream().anyMatch(this::runs)) {
      checks.requireUpToDate();
      var _ = ask(checks.target(), needsOfTask(false));
    }
  }

  private boolean runs(TaskRecord task) {
    return task.reachable() && !task.isOnLostNode(checks.slot().state().nodes());
  }

  /** For a move that copies these volumes. Returns a warning if their size is unknown. */
  @Nullable String requireForCopy(List<String> volumes) throws InterruptedException {
    NodeRecord source = checks.source();
    String target = checks.target().hostname();
    FutureTask<VolumeCalls.Readiness> asking =
        new FutureTask<>(
            () -> ask(source, new VolumeCalls.Needs(null, null, List.of(), volumes, true)));
    VolumeCalls.Readiness there;
    VolumeCalls.Readiness here;
    Thread.ofVirtual().name("move-check").start(asking);
    try {
      there = ask(checks.target(), needsOfTask(true));
      here = asking.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof ApiException refusal ? refusal : new IllegalStateException(e);
    } finally {
      asking.cancel(true);
    }
    if (!Objects.equals(here.remap(), there.remap())) {
      throw checks.refusal(
          "the Engines of %s and %s differ in userns-remap, so the files would have the wrong owners"
              .formatted(source.hostname(), target));
    }
    // A plugin's volume may not be on the Engine's disk.
    if (there.spareBytes() < 0
        && checks.slot().sources().stream().anyMatch(one -> one.kind() == SourceKind.VOLUME)) {
      throw checks.refusal(
          "the disk of %s is almost full; free some disk space there".formatted(target));
    }
    Long used = here.usedBytes();
    if (used == null) {
      return "meshd cannot measure the volumes, so it has not checked the free space on " + target;
    }
    if (used > there.spareBytes()) {
      throw checks.refusal(
          "its volumes take %d MiB, but %s can spare only %d MiB; free some disk space there"
              .formatted(
                  Math.ceilDiv(used, 1 << 20), target, Math.max(0, there.spareBytes() >> 20)));
    }
    return null;
  }

  private VolumeCalls.Needs needsOfTask(boolean copies) {
    ServiceRecord service = checks.slot().service();
    List<String> binds =
        ServiceSpecs.mounts(service.spec().taskTemplate()).stream()
            .filter(MoveReadiness::mustExist)
            .map(
                mount ->
                    TaskTemplates.fill(mount, service, checks.slot().number(), checks.target()))
            .map(mount -> String.valueOf(mount.source()))
            // meshd supplies these sockets itself.
            .filter(path -> !SocketPaths.API.contains(SocketPaths.canonical(path)))
            .toList();
    String image = service.spec().taskTemplate().containerSpec().image();
    return new VolumeCalls.Needs(image, service.registryAuth(), binds, List.of(), copies);
  }

  private static boolean mustExist(Containers.Mount mount) {
    Containers.BindOptions options = mount.bindOptions();
    return SocketPaths.isBind(mount)
        && (options == null || !Boolean.TRUE.equals(options.createMountpoint()));
  }

  private VolumeCalls.Readiness ask(NodeRecord node, VolumeCalls.Needs needs)
      throws InterruptedException {
    VolumeCalls.Readiness found;
    try (InputStream answer = VolumeCalls.CHECK.open(nodes, node, needs, LIMIT)) {
      found =
          Json.MAPPER.readValue(answer.readNBytes(MAX_RESPONSE_BYTES), VolumeCalls.Readiness.class);
    } catch (IOException e) {
      throw checks.refusal("cannot check %s: %s".formatted(node.hostname(), e.getMessage()));
    }
    if (found.problem() != null) {
      throw checks.refusal("%s is not prepared: %s".formatted(node.hostname(), found.problem()));
    }
    if (found.pulling()) {
      throw new ApiException(
          Moves.PULLING, node.hostname() + " is still pulling the image; try again");
    }
    return found;
  }
}
