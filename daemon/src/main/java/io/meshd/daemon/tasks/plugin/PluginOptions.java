package io.meshd.daemon.tasks.plugin;

import io.meshd.daemon.tasks.engine.Engine;
import java.util.List;
import java.util.Map;

/** Names and options by which the Engine's networks and endpoints refer to the cluster's. */
public final class PluginOptions {
  private PluginOptions() {}

  /** Name of the driver, for networks and for addresses. */
  public static final String DRIVER = "meshd";

  /** Name of the driver for networks of a Docker Swarm. */
  static final String SWARM_DRIVER = "meshd-swarm";

  /** Filters a Docker Swarm's networks. The Swarm keeps the driver's name as it was typed. */
  static String ofSwarm() {
    return ofDrivers(List.of(SWARM_DRIVER, SWARM_DRIVER + ":latest"));
  }

  static String ofDrivers(List<String> drivers) {
    return "?filters=" + Engine.query(Map.of("driver", drivers));
  }

  /** Network option: name or ID of the cluster's network. */
  public static final String NETWORK = "mesh.network";

  /** Network option: {@link #TASKS} for tasks only; the network need not be attachable. */
  public static final String FOR = "mesh.for";

  public static final String TASKS = "tasks";

  /** Endpoint option: ID of the task whose container this is. */
  public static final String TASK = "mesh.task";
}
