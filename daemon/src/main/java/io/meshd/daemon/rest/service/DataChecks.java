package io.meshd.daemon.rest.service;

import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.volume.LocalVolumes;
import io.meshd.daemon.state.volume.SecondWriter;
import io.meshd.daemon.state.volume.SpecChange;
import io.meshd.daemon.state.volume.VolumeWriters;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Refuses a spec that would part a slot from its data, or put it on the live files of another. */
record DataChecks(ClusterState state, Instant now) {
  /** Slots of a new service that can get a home; the record of each is stored with it. */
  private static final int MAX_HOMES = 100;

  /** Returns the warnings for a new service. */
  List<String> check(ServiceRecord service) {
    SecondWriter second = SecondWriter.of(state, service, now);
    if (second != null && second.refused()) {
      throw ClusterAccess.refused(Outcome.Reason.FAILED_PRECONDITION, second.text());
    }
    return RequestFields.printable(second == null ? List.of() : List.of(second.text()));
  }

  /** Returns the warnings for an update. */
  List<String> check(ServiceRecord old, Services.ServiceSpec spec) {
    SpecChange change = new SpecChange(state, old, spec);
    String refusal = change.refusal(now);
    if (refusal != null) {
      throw ClusterAccess.refused(Outcome.Reason.FAILED_PRECONDITION, refusal);
    }
    List<String> warnings = new ArrayList<>(RequestFields.printable(change.warnings()));
    if (change.changesMounts()) {
      warnings.addAll(check(old.with(spec)));
    }
    return warnings;
  }

  /** The homes of a new service whose call names {@link Paths#DATA_ON}; otherwise null. */
  @Nullable Map<Long, VolumeHome> chosenHomes(Exchange exchange, ServiceRecord service) {
    String reference = exchange.query(Paths.DATA_ON);
    if (reference == null || !LocalVolumes.areTracked(service)) {
      return null;
    }
    NodeRecord node = Lookup.node(state, reference);
    VolumeWriters writers = new VolumeWriters(state);
    Map<Long, VolumeHome> homes = new HashMap<>();
    for (int i = 0; i < Math.clamp(ServiceSpecs.replicas(service.spec()), 1, MAX_HOMES); i++) {
      long slot = LocalVolumes.firstSlot(service) + i;
      VolumeHome former = writers.recorded(service, slot);
      homes.put(
          slot,
          former == null
              ? VolumeHome.on(node.id(), node.hostname())
              : former.movedTo(node.id(), state.nodes()).withOwn(Map.of()));
    }
    return homes;
  }
}
