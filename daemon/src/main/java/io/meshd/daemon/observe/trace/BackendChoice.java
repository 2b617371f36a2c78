package io.meshd.daemon.observe.trace;

import io.meshd.api.Services;
import io.meshd.api.Traces.Candidate;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SiteLabel;
import io.meshd.daemon.state.TaskRecord;
import java.util.List;

/**
 * Explains a node's choice among the backends of a virtual IP or a published port.
 *
 * @param what the word for the backends' load: flows or connections
 */
record BackendChoice(ClusterState state, String nodeId, boolean byClient, String what) {
  String explain(List<Candidate> backends) {
    Candidate chosen = backends.stream().filter(Candidate::chosen).findFirst().orElse(null);
    if (chosen == null || backends.size() == 1) {
      return among(backends, "");
    }
    Services.Balancing balancing = balancingOf(chosen);
    if (Boolean.TRUE.equals(balancing.preferLocal()) && chosen.local()) {
      return among(backends.stream().filter(Candidate::local).toList(), " on this node");
    }
    SiteLabel label = SiteLabel.of(balancing);
    NodeRecord here = state.nodes().get(nodeId);
    if (label == null || here == null) {
      return among(backends, "");
    }
    if (label.siteOf(here).isEmpty()) {
      return among(backends, "") + ", as this node lacks the label " + label.name();
    }
    String site = " at this node's site (%s=%s)".formatted(label.name(), label.siteOf(here));
    List<Candidate> near = backends.stream().filter(one -> isAtSite(one, label, here)).toList();
    return near.contains(chosen)
        ? among(near, site)
        : among(backends, "") + ", as none" + site + " is available";
  }

  private Services.Balancing balancingOf(Candidate backend) {
    TaskRecord task = state.tasks().get(backend.id());
    EndpointRecord endpoint = state.endpoints().get(backend.id());
    String id = task != null ? task.serviceId() : endpoint != null ? endpoint.serviceId() : null;
    ServiceRecord service = id == null ? null : state.services().get(id);
    return service == null ? Services.Balancing.DEFAULT : ServiceSpecs.balancing(service.spec());
  }

  private boolean isAtSite(Candidate backend, SiteLabel label, NodeRecord here) {
    NodeRecord node = state.nodes().get(state.nodeIdOf(backend.id()));
    return node != null && label.isSameSite(here, node);
  }

  private String among(List<Candidate> backends, String where) {
    if (backends.size() == 1) {
      return "the only backend" + where;
    }
    if (backends.stream().filter(one -> !one.draining() && !one.ejected()).count() == 1) {
      return "the only backend" + where + " that is not draining or ejected";
    }
    return byClient
        ? "by a hash of the client's address" + (where.isEmpty() ? "" : ", among those" + where)
        : "the one of two candidates" + where + " with fewer open " + what;
  }
}
