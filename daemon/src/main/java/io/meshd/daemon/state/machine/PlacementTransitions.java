package io.meshd.daemon.state.machine;

import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.format.Command;
import java.util.HashMap;
import java.util.Map;

/**
 * Applies the commands that record where a service's volumes and images are. They leave its version
 * as it is, so that a client's concurrent update is not out of sequence.
 */
final class PlacementTransitions {
  private PlacementTransitions() {}

  static String setHomes(Draft draft, Command.SetVolumeHomes command) {
    ServiceRecord service = draft.services.get(command.serviceId());
    if (service != null) {
      Map<Long, VolumeHome> homes = new HashMap<>(service.homes());
      homes.putAll(command.homes());
      ServiceRecord.Edit edit = service.new Edit();
      edit.volumeHomes = Map.copyOf(homes);
      draft.services = draft.services.plus(service.id(), edit.build());
    }
    return "";
  }

  static String requestPulls(Draft draft, Command.RequestPulls command) {
    ServiceRecord service = draft.services.get(command.serviceId());
    if (service != null && command.update().equals(service.runningUpdate())) {
      String image = String.valueOf(service.spec().taskTemplate().containerSpec().image());
      Map<String, ImagePull> pulls = new HashMap<>(service.pulls());
      for (String nodeId : command.nodeIds()) {
        pulls.merge(
            nodeId,
            new ImagePull(image, true, null, draft.at()),
            (old, _) ->
                old.succeeded() ? old : new ImagePull(image, true, old.error(), draft.at()));
      }
      put(draft, service, pulls);
    }
    return "";
  }

  static String reportPull(Draft draft, Command.ReportPull command) {
    ServiceRecord service = draft.services.get(command.result().serviceId());
    if (service != null && command.result().update().equals(service.runningUpdate())) {
      Map<String, ImagePull> pulls = new HashMap<>(service.pulls());
      ImagePull asked = pulls.get(command.nodeId());
      if (asked != null && asked.pending()) {
        pulls.put(
            command.nodeId(),
            new ImagePull(asked.image(), false, command.result().error(), draft.at()));
        put(draft, service, pulls);
      }
    }
    return "";
  }

  private static void put(Draft draft, ServiceRecord service, Map<String, ImagePull> pulls) {
    ServiceRecord.Edit edit = service.new Edit();
    edit.imagePulls = Map.copyOf(pulls);
    draft.services = draft.services.plus(service.id(), edit.build());
  }
}
