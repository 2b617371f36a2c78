package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.settings.LabelKeys;
import io.meshd.api.settings.ServiceSetting;

/**
 * Lets the name of a plain service resolve to its container's address, as under Compose, and not to
 * a virtual IP. The managers keep that address for the service's next containers.
 */
final class OwnAddress {

  private OwnAddress() {}

  /**
   * Call it when the spec has its networks, and the settings that were made by flags.
   *
   * @param wholeProject whether the deploy names no services; no other takes a virtual IP away
   */
  static void apply(PlannedService service, boolean wholeProject) {
    JsonNode old = service.deployed.path("Spec");
    boolean had = service.oldLabels.ownAddress;
    boolean gets =
        service.isPlain()
            && !service.file.get("networks").entries().isEmpty()
            && !asksForVirtualIp(service)
            && (had || wholeProject || old.isMissingNode());
    if (gets) {
      service.newLabels.ownAddress = true;
      service.spec.withObject("/EndpointSpec").put("Mode", "dnsrr").put("IngressDNSRR", true);
    }
    if (gets == had || old.isMissingNode() || service.isJob() || !service.task.has("Networks")) {
      return;
    }
    if (gets) {
      service.file.warn(
          "its name now resolves to its container's own address, and this change replaces its container once");
    }
    if (gets
        ? old.at("/EndpointSpec").has("Addresses")
        : !service.spec.at("/EndpointSpec/Mode").asText().equals("dnsrr")) {
      service.file.warn(
          "its name gets another address: afterwards restart the clients that resolve it only once, as nginx does");
    }
  }

  private static boolean asksForVirtualIp(PlannedService service) {
    String label = LabelKeys.PREFIX + ServiceSetting.VIRTUAL_IPS.word();
    return service.spec.at("/EndpointSpec/Mode").asText().equals("vip")
        || !ServiceSetting.VIRTUAL_IPS.get(service.spec).isEmpty()
        || service.labels().propertyStream().anyMatch(one -> LabelKeys.is(one.getKey(), label));
  }
}
