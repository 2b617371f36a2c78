package io.meshd.daemon.state;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** A service whose spec still has a secret or config that a newer version has replaced. */
public record SupersededUse(ServiceRecord service, PayloadRecord payload) {
  /** Sorted by the services' names. */
  public static List<SupersededUse> in(ClusterState state) {
    return state.services().values().stream()
        .sorted(Comparator.comparing(ServiceRecord::name))
        .flatMap(
            service ->
                PayloadReference.of(service.spec().taskTemplate()).stream()
                    .flatMap(
                        reference ->
                            Stream.ofNullable(state.payloads().records().get(reference.id())))
                    .filter(payload -> payload.successor() != null)
                    .distinct()
                    .map(payload -> new SupersededUse(service, payload)))
        .toList();
  }
}
