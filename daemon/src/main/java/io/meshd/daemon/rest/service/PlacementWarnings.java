package io.meshd.daemon.rest.service;

import io.meshd.api.HostPermissions;
import io.meshd.api.Services;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EgressPolicy;
import io.meshd.daemon.state.EngineFeature;
import io.meshd.daemon.state.HostAccessCheck;
import io.meshd.daemon.state.NodeLabels;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SiteLabel;
import io.meshd.daemon.state.SpreadPreferences;
import java.util.ArrayList;
import java.util.List;

/** Warns of a service's settings that have no effect, or that keep its tasks off some nodes. */
final class PlacementWarnings {
  private PlacementWarnings() {}

  static List<String> of(Services.ServiceSpec spec, ClusterState state) {
    List<String> warnings = new ArrayList<>(ofPreferences(spec));
    SiteLabel site = SiteLabel.of(ServiceSpecs.balancing(spec));
    if (site != null
        && state.nodes().values().stream().allMatch(node -> site.siteOf(node).isEmpty())) {
      warnings.add(
          "endpoint-prefer-same has no effect until nodes have the label %s: it takes the key of a node label, such as zone"
              .formatted(site.name()));
    }
    for (EngineFeature feature : EngineFeature.values()) {
      if (!feature.isUsedBy(EgressPolicy.template(spec))) {
        continue;
      }
      long old = state.nodes().values().stream().filter(node -> node.lacks(feature)).count();
      if (!ServiceSpecs.container(spec)) {
        warnings.add("process tasks ignore " + feature.text());
      } else if (old > 0) {
        warnings.add(
            "the Docker Engine of %s is too old for %s: %s"
                .formatted(
                    old == 1 ? "1 node" : old + " nodes",
                    feature.text(),
                    feature.required()
                        ? "no tasks are placed there"
                        : "the setting has no effect there"));
      }
    }
    if (!state.nodes().isEmpty()
        && state.nodes().values().stream()
            .noneMatch(node -> HostAccessCheck.allows(node, spec.taskTemplate()))) {
      warnings.add(
          "no node allows this service's devices or privileged mode: its tasks are pending until %s or %s in a node's meshd.yaml does"
              .formatted(HostPermissions.DEVICES_KEY, HostPermissions.PRIVILEGED_KEY));
    }
    return warnings;
  }

  /** Swarm accepts and ignores preferences such as {@code spread=node.id}. */
  private static List<String> ofPreferences(Services.ServiceSpec spec) {
    return SpreadPreferences.of(spec.taskTemplate().placement()).stream()
        .filter(over -> !NodeLabels.isLabel(over))
        .map(
            over ->
                "placement preference spread="
                    + over
                    + " has no effect: tasks are spread over the values of node.labels.NAME or"
                    + " engine.labels.NAME")
        .toList();
  }
}
