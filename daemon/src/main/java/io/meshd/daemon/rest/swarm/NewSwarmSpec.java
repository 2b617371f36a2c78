package io.meshd.daemon.rest.swarm;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Swarm;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.format.Command;
import java.util.Map;
import java.util.Set;

/**
 * The spec of {@code swarm init}. Unset fields keep their defaults (moby daemon/cluster/convert,
 * MergeSwarmSpecToGRPC). Other fields may only have the value that meshd works with anyway.
 */
final class NewSwarmSpec {
  private static final JsonNode DEFAULTS = Json.MAPPER.valueToTree(Map.of("Name", "default"));

  private static final Set<String> SETTABLE =
      Set.of(
          "Orchestration.TaskHistoryRetentionLimit",
          "CAConfig.NodeCertExpiry",
          "EncryptionConfig.AutoLockManagers");

  /** Explanations for fields that cannot be set, by the first part of their path. */
  private static final Map<String, String> EXPLANATIONS =
      Map.of("CAConfig", "change the CA with \"swarm ca --rotate\" after the swarm is created");

  private final ObjectNode requested;

  /** Refuses unsupported values with 400. */
  NewSwarmSpec(Swarm.InitRequest request) {
    requested =
        request.spec() == null
            ? Json.MAPPER.createObjectNode()
            : Json.MAPPER.valueToTree(request.spec());
    if (!requested.at("/CAConfig/ExternalCAs").isEmpty()) {
      throw new ApiException(400, SwarmSpec.NO_EXTERNAL_CA);
    }
    check("", requested, DEFAULTS);
    var _ = SwarmSpec.settings(ClusterState.empty(), requested);
    var _ = SwarmSpec.historyLimit(0, requested);
    var _ = SwarmSpec.certExpiry(ClusterRecord.DEFAULT_CERT_EXPIRY, requested);
  }

  private static void check(String place, JsonNode requested, JsonNode defaults) {
    for (Map.Entry<String, JsonNode> field : requested.properties()) {
      String path = place + field.getKey();
      JsonNode value = field.getValue();
      JsonNode known = defaults.path(field.getKey());
      if (SETTABLE.contains(path)
          || SwarmSpec.KEPT.contains(path)
          || value.equals(known)
          || JsonBody.isUnset(value)) {
        continue;
      }
      if (value instanceof ObjectNode && place.isEmpty()) {
        check(path + ".", value, known);
        continue;
      }
      String explanation = EXPLANATIONS.get(path.replaceFirst("\\..*", ""));
      throw new ApiException(
          400,
          "%s cannot be set: omit it%s"
              .formatted(
                  known.isMissingNode() ? path : "%s other than %s".formatted(path, known.asText()),
                  explanation == null ? "" : "; " + explanation));
    }
  }

  /** The request with autolock set if its spec asks for it. */
  Swarm.InitRequest withAutolock(Swarm.InitRequest request) {
    boolean lock = requested.path("EncryptionConfig").path("AutoLockManagers").asBoolean();
    return new Swarm.InitRequest(
        request.listenAddr(),
        request.advertiseAddr(),
        request.dataPathAddr(),
        request.dataPathPort(),
        request.defaultAddrPool(),
        request.subnetSize(),
        request.forceNewCluster(),
        request.spec(),
        lock || Boolean.TRUE.equals(request.autoLockManagers()),
        request.availability());
  }

  /** Changes the new cluster's settings where the spec differs from the defaults. */
  void apply(Proposer proposer, String at) {
    if (JsonBody.isUnset(requested) && !requested.has(Swarm.VOLUME_WAIT)) {
      return;
    }
    Outcome outcome;
    do {
      ClusterRecord record = SwarmRoutes.record(proposer);
      int limit = SwarmSpec.historyLimit(record.taskHistoryLimit(), requested);
      long expiry = SwarmSpec.certExpiry(record.nodeCertExpiry(), requested);
      SwarmSettings settings = SwarmSpec.settings(proposer.state(), requested);
      boolean kept = !settings.equals(SwarmSpec.settings(record));
      if (limit == record.taskHistoryLimit() && expiry == record.nodeCertExpiry() && !kept) {
        return;
      }
      outcome =
          proposer.propose(
              new Command.UpdateCluster(
                  at, record.version(), limit, expiry, kept ? settings : null));
    } while (outcome instanceof Outcome.Refused refused
        && refused.reason() == Outcome.Reason.OUT_OF_SEQUENCE);
    if (outcome instanceof Outcome.Refused refused) {
      throw ClusterAccess.error(refused, true);
    }
  }
}
