package io.meshd.daemon.state;

import io.meshd.api.Containers;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * The drivers of a node's Docker Engine. The node announces them in an engine label, which managers
 * of every version store: {@code Log=syslog,Volume=vieux/sshfs:latest}. The type {@code Legacy} is
 * for plugins that the Engine loads at their first use, and may be any driver.
 */
public final class EnginePlugins {
  public static final String LABEL = "meshd.plugins";

  private EnginePlugins() {}

  /** Empty for a node without an Engine, and for one whose meshd does not announce them. */
  public static List<Nodes.EnginePlugin> of(NodeRecord node) {
    return Arrays.stream(NodeLabels.value(NodeLabels.ENGINE + LABEL, node).split(",", -1))
        .map(plugin -> plugin.split("=", 2))
        .filter(parts -> parts.length == 2)
        .map(parts -> new Nodes.EnginePlugin(parts[0], parts[1]))
        .toList();
  }

  /** The volume and log drivers that a task names, except {@code local} volumes and no logs. */
  public static List<Nodes.EnginePlugin> required(Services.TaskSpec task) {
    List<Nodes.EnginePlugin> required = new ArrayList<>();
    List<Containers.Mount> mounts = task.containerSpec().mounts();
    for (Containers.Mount mount : mounts == null ? List.<Containers.Mount>of() : mounts) {
      Containers.VolumeOptions options = mount.volumeOptions();
      Containers.LogDriver driver = options == null ? null : options.driverConfig();
      String name = driver == null ? null : driver.name();
      if ("volume".equals(mount.type())
          && name != null
          && !name.isEmpty()
          && !name.equals("local")) {
        required.add(new Nodes.EnginePlugin("Volume", name));
      }
    }
    Map<String, Object> log = task.logDriver();
    if (log != null
        && log.get("Name") instanceof String name
        && !name.isEmpty()
        && !name.equals("none")) {
      required.add(new Nodes.EnginePlugin("Log", name));
    }
    return required;
  }

  /** Whether the node is known to lack a driver. A name without a tag also means its latest. */
  public static boolean lacks(NodeRecord node, Nodes.EnginePlugin plugin) {
    List<Nodes.EnginePlugin> all = of(node);
    return !all.isEmpty()
        && !all.contains(plugin)
        && !all.contains(new Nodes.EnginePlugin("Legacy", plugin.name()))
        && !all.contains(new Nodes.EnginePlugin(plugin.type(), plugin.name() + ":latest"));
  }
}
