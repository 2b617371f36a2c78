package io.meshd.daemon.rest.service;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.view.StartOrder;
import java.util.List;

/** Tells Docker's client, which does not wait, that a service's new spec will never start. */
final class AwaitedJobWarning {
  private AwaitedJobWarning() {}

  static List<String> of(String serviceId, ClusterState state) {
    ServiceRecord service = state.services().get(serviceId);
    return service == null
        ? List.of()
        : new StartOrder()
            .awaitedJobs(state, service).stream()
                .map(
                    job ->
                        "service %s gets no new tasks, because it waits for %s"
                            .formatted(service.name(), job))
                .toList();
  }
}
