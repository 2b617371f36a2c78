package io.meshd.daemon.tasks.plugin;

import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link LeaveCleanup} of a node that left its cluster while the Engine was stopped, when
 * the Engine is back, after removing the tasks' containers. Until then a file lists the Engine's
 * networks. The node may be in a cluster again by then, whose networks stay.
 */
public final class DeferredLeaveCleanup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DeferredLeaveCleanup.class);

  /** The file's name in the data directory. It has the format of {@link Bindings}. */
  public static final String FILE = "docker-networks-left.json";

  private final Engine engine;
  private final Path file;
  private final Supplier<@Nullable ClusterState> states;
  private final ErrorList.Step removeTasks;
  private final ControlLoop loop;

  /**
   * @param states the state of the node's cluster: empty in no cluster, null while it is unknown
   * @param removeTasks removes the containers of the former cluster's tasks
   */
  public DeferredLeaveCleanup(
      Engine engine,
      Path file,
      Supplier<@Nullable ClusterState> states,
      ErrorList.Step removeTasks) {
    this.removeTasks = removeTasks;
    this.engine = engine;
    this.file = file;
    this.states = states;
    loop =
        new ControlLoop(
                "leave-cleanup", "remove the tasks and networks of a former swarm", this::clean)
            .when(() -> Files.exists(file) && engine.hasSocket());
  }

  /** Adds networks to the file, and creates it if there are networks or container tasks. */
  static void defer(List<BoundNetwork> networks, boolean hasTasks, Path file) throws IOException {
    if (networks.isEmpty() && !hasTasks) {
      return;
    }
    LOG.warn(
        "the Docker Engine is not running: the tasks' containers and the swarm's networks stay"
            + " until it starts");
    Bindings left = new Bindings(file);
    left.save();
    for (BoundNetwork network : networks) {
      left.put(network);
    }
  }

  /** Begins to wait for the Engine, if a leave has deferred something; can be repeated. */
  public void startIfNeeded() {
    if (Files.exists(file)) {
      loop.start();
    }
  }

  private void clean() throws IOException {
    if (!engine.answers()) {
      return;
    }
    removeTasks.run();
    ClusterState state = states.get();
    if (state == null) {
      return;
    }
    Bindings left = new Bindings(file);
    for (BoundNetwork network : left.networks()) {
      String overlay = network.overlay();
      if (overlay != null && !state.networks().containsKey(overlay)) {
        new LeaveCleanup(engine).removeLater(network);
      }
    }
    left.forget();
  }

  @Override
  public void close() {
    loop.close();
  }
}
