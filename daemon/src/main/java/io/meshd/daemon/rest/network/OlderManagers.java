package io.meshd.daemon.rest.network;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Services;
import io.meshd.api.settings.LabelKeys;
import io.meshd.api.settings.ServiceLabels;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.rest.request.RequestShapes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.machine.RuleSupport;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Refuses settings that a manager before log format 11 would accept and ignore if it were the
 * leader. Each manager checks this before it forwards a call, because that leader checks nothing.
 */
public final class OlderManagers {
  private static final List<String> LABELS =
      List.of("/Labels", "/TaskTemplate/ContainerSpec/Labels");

  /** The settings that such a manager has. */
  private static final Set<ServiceSetting> KNOWN =
      EnumSet.range(ServiceSetting.AFFINITY, ServiceSetting.CLIENT_ADDRESS);

  private OlderManagers() {}

  /**
   * Refuses a spec with a new or changed label of meshd, or with a setting of format 11.
   *
   * @param service the ID or name of the service to update; null for a new one
   */
  public static void checkService(Exchange exchange, @Nullable String service, ClusterState state) {
    if (CommandFormat.agreed(state) >= CommandFormat.ACCESS_AND_ADDRESSES) {
      return;
    }
    JsonNode spec;
    try {
      spec = Json.MAPPER.readTree(exchange.body());
    } catch (IOException _) {
      return; // the leader reports the error and its place
    }
    new RequestFields().normalize(spec, RequestShapes.of(Services.ServiceSpec.class));
    JsonNode stored =
        state.services().values().stream()
            .filter(one -> one.id().equals(service) || one.name().equals(service))
            .map(ServiceRecord::spec)
            .<JsonNode>map(Json.MAPPER::valueToTree)
            .findFirst()
            .orElse(Json.MAPPER.missingNode());
    for (String place : LABELS) {
      for (Map.Entry<String, JsonNode> label : spec.at(place).properties()) {
        String key = label.getKey();
        if (LabelKeys.isMeshds(key) && !label.getValue().equals(stored.at(place).path(key))) {
          refuse("label " + key, state);
        }
      }
    }
    if (spec instanceof ObjectNode object) {
      ServiceLabels.of(object).assignments().stream()
          .filter(label -> !KNOWN.contains(label.setting()))
          .forEach(label -> refuse("label " + label.key(), state));
    }
    for (ServiceSetting setting : ServiceSetting.values()) {
      for (JsonNode owner : setting.ofPort() ? spec.at("/EndpointSpec/Ports") : List.of(spec)) {
        JsonNode value = setting.get(owner);
        if (!KNOWN.contains(setting) && !value.isMissingNode() && !value.isNull()) {
          refuse("the setting " + setting.word(), state);
        }
      }
    }
  }

  static void checkNetwork(Networks.CreateRequest request, ClusterState state) {
    if (CommandFormat.agreed(state) < CommandFormat.ACCESS_AND_ADDRESSES
        && NetworkLabels.hasDefaultPolicy(request)) {
      refuse("label " + LabelKeys.DEFAULT_POLICY, state);
    }
  }

  private static void refuse(String what, ClusterState state) {
    throw ClusterAccess.error(RuleSupport.needsNewerManagers(what, state), true);
  }
}
