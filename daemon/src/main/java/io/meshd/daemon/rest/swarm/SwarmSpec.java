package io.meshd.daemon.rest.swarm;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.FlowCacheSetting;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.Swarm;
import io.meshd.daemon.cluster.certs.AuthorityRotation;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.rest.request.RequestShapes;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.SwarmSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Docker's spec of a cluster, with times in nanoseconds. Task history, certificate lifetime, CA,
 * autolock and the {@link SwarmSettings} can be changed. A change to another of Docker's fields is
 * refused, not ignored.
 */
public final class SwarmSpec {
  private static final String KEEP_SNAPSHOTS = "KeepOldSnapshots";
  private static final long MIN_CERT_EXPIRY = 3_600_000_000_000L;
  private static final long MIN_STATE_LIMIT = 1 << 20;

  /** A snapshot has at most 2 GiB, and replacements of tasks may take the state past its limit. */
  private static final long MAX_STATE_LIMIT = 1 << 30;

  /** meshd's own field, in bytes. It is shown only if it differs from the default. */
  private static final String STATE_LIMIT = "StateLimit";

  private static final String HISTORY = "TaskHistoryRetentionLimit";

  /**
   * Docker's defaults, which its clients print and send back. meshd's managers keep times of their
   * own.
   */
  private static final Map<String, Long> RAFT =
      new TreeMap<>(
          Map.of(
              "SnapshotInterval",
              10_000L,
              KEEP_SNAPSHOTS,
              0L,
              "LogEntriesForSlowFollowers",
              500L,
              "ElectionTick",
              10L,
              "HeartbeatTick",
              1L));

  /** Fields that are stored in the {@link SwarmSettings}. */
  static final Set<String> KEPT = Set.copyOf(keptFields());

  static final String NO_EXTERNAL_CA =
      "external CAs are not supported: to use your own CA, run \"swarm ca --rotate --ca-cert FILE"
          + " --ca-key FILE\"";

  /** Fields of an update. External CAs are among them only because they have their own error. */
  private static final Set<String> CHANGED_BY_UPDATE =
      Set.of(
          "Orchestration." + HISTORY,
          "CAConfig.NodeCertExpiry",
          "CAConfig.SigningCACert",
          "CAConfig.SigningCAKey",
          "CAConfig.ExternalCAs",
          "EncryptionConfig.AutoLockManagers");

  private SwarmSpec() {}

  private static List<String> keptFields() {
    List<String> fields =
        new ArrayList<>(
            List.of(
                "Labels",
                "CAConfig.ForceRotate",
                "Dispatcher.HeartbeatPeriod",
                STATE_LIMIT,
                Swarm.VOLUME_WAIT,
                FlowCacheSetting.FIELD));
    RAFT.keySet().forEach(name -> fields.add("Raft." + name));
    return fields;
  }

  private static Map<String, Object> of(ClusterRecord record, @Nullable Duration volumeWait) {
    SwarmSettings settings = settings(record);
    Map<String, Long> raft = new TreeMap<>(RAFT);
    raft.putAll(settings.raft());
    Map<String, Object> ca = new TreeMap<>(Map.of("NodeCertExpiry", record.nodeCertExpiry()));
    if (settings.forceRotate() != 0) {
      ca.put("ForceRotate", settings.forceRotate());
    }
    Map<String, Object> spec = new LinkedHashMap<>();
    spec.put("Name", "default");
    spec.put("Labels", settings.labels());
    spec.put("Orchestration", Map.of(HISTORY, record.taskHistoryLimit()));
    spec.put("Raft", raft);
    spec.put("Dispatcher", Map.of("HeartbeatPeriod", settings.heartbeatPeriod().toNanos()));
    spec.put("CAConfig", ca);
    spec.put("TaskDefaults", Map.of());
    spec.put("EncryptionConfig", Map.of("AutoLockManagers", record.unlockKey() != null));
    if (settings.flowCache() != null) {
      spec.put(FlowCacheSetting.FIELD, settings.flowCache());
    }
    if (volumeWait != null) {
      spec.put(Swarm.VOLUME_WAIT, volumeWait.toNanos());
    }
    if (settings.stateLimit() != null) {
      spec.put(STATE_LIMIT, settings.stateLimit());
    }
    return spec;
  }

  static SwarmSettings settings(ClusterRecord record) {
    return Objects.requireNonNullElse(record.settings(), SwarmSettings.NONE);
  }

  /**
   * The settings after {@code init} or an update. What is unset stays; a Docker Swarm sets it to 0
   * in an update, as its own client sends the whole spec. Of Raft's settings only the snapshots to
   * keep can be 0, and docker-py leaves a 0 out.
   *
   * @throws ApiException 400 for an invalid value
   */
  static SwarmSettings settings(ClusterState state, JsonNode requested) {
    SwarmSettings now = SwarmSettings.of(state);
    Map<String, Long> raft = new TreeMap<>(now.raft());
    if (requested.path("Raft").isObject()) {
      raft.remove(KEEP_SNAPSHOTS);
    }
    RAFT.forEach(
        (name, standard) -> {
          JsonNode value = requested.path("Raft").path(name);
          if (!value.isNumber() || (value.asLong() == 0 && !name.equals(KEEP_SNAPSHOTS))) {
            return;
          }
          if (value.asLong() == standard) {
            raft.remove(name);
          } else {
            raft.put(name, value.asLong());
          }
        });
    Map<String, String> labels = new TreeMap<>();
    requested
        .path("Labels")
        .properties()
        .forEach(l -> labels.put(l.getKey(), l.getValue().asText("")));
    long rotation = requested.path("CAConfig").path("ForceRotate").asLong();
    SwarmSettings next =
        new SwarmSettings(
            raft,
            labels.isEmpty() ? now.labels() : labels,
            rotation == 0 ? now.forceRotate() : rotation,
            heartbeat(now, requested.path("Dispatcher").path("HeartbeatPeriod")),
            stateLimit(now, requested.path(STATE_LIMIT)),
            flowCache(now, requested.path(FlowCacheSetting.FIELD)),
            now.volumeWaitNanos(),
            now.volumeWaitChosen());
    return withVolumeWait(next, state, requested.path(Swarm.VOLUME_WAIT));
  }

  /** Docker's clients omit the field, so 0 can mean what it says. */
  private static SwarmSettings withVolumeWait(
      SwarmSettings now, ClusterState state, JsonNode value) {
    if (value.isMissingNode() || value.isNull()) {
      return now;
    }
    long nanos = wholeNumber("volume wait", value);
    int format = CommandFormat.agreed(state);
    if (nanos >= 0) {
      return now.withVolumeWait(Duration.ofNanos(nanos), format);
    }
    if (nanos != Swarm.UNLIMITED_VOLUME_WAIT) {
      throw new ApiException(
          400, "invalid volume wait: it must not be negative, except -1 for no limit");
    }
    ClusterAccess.requireSupportedManagers(state);
    return now.withVolumeWait(null, format);
  }

  private static @Nullable String flowCache(SwarmSettings now, JsonNode value) {
    if (JsonBody.isUnset(value)) {
      return now.flowCache();
    }
    return switch (value.asText()) {
      case FlowCacheSetting.KERNEL -> FlowCacheSetting.KERNEL;
      case FlowCacheSetting.OFF -> null;
      default ->
          throw new ApiException(400, "invalid flow cache %s: use kernel or off".formatted(value));
    };
  }

  /** Refuses a negative period in Swarm's words (swarmkit manager/controlapi/cluster.go). */
  private static @Nullable Long heartbeat(SwarmSettings now, JsonNode value) {
    if (JsonBody.isUnset(value)) {
      return now.heartbeatNanos();
    }
    long nanos = wholeNumber("heartbeat period", value);
    if (nanos < 0) {
      throw ClusterAccess.refused(
          Outcome.Reason.INVALID_ARGUMENT, "heartbeat time period cannot be a negative duration");
    }
    return nanos == SwarmSettings.DEFAULT_HEARTBEAT.toNanos() ? null : nanos;
  }

  private static @Nullable Long stateLimit(SwarmSettings now, JsonNode value) {
    if (JsonBody.isUnset(value)) {
      return now.stateLimit();
    }
    long bytes = wholeNumber("state limit", value);
    if (bytes < MIN_STATE_LIMIT || bytes > MAX_STATE_LIMIT) {
      throw new ApiException(
          400,
          "invalid state limit of %d bytes: it must be between 1 MiB and 1 GiB".formatted(bytes));
    }
    return bytes == SwarmSettings.DEFAULT_STATE_LIMIT ? null : bytes;
  }

  private static long wholeNumber(String what, JsonNode value) {
    if (!value.isIntegralNumber() || !value.canConvertToLong()) {
      throw new ApiException(400, "invalid %s: %s".formatted(what, value));
    }
    return value.longValue();
  }

  /** The response of {@code GET /swarm}, join tokens included. */
  public static Swarm.SwarmInspect inspected(ClusterRecord record, ClusterState state) {
    Authority authority = record.authority();
    return new Swarm.SwarmInspect(
        record.id(),
        new Services.Version(record.version()),
        record.createdAt(),
        record.updatedAt(),
        of(record, SwarmSettings.volumeWait(state)),
        record.addressPools(),
        record.subnetSize(),
        record.dataPathPort(),
        authority == null ? null : AuthorityRotation.wanted(authority),
        authority != null && authority.next() != null,
        new Swarm.JoinTokens(record.workerToken(), record.managerToken()));
  }

  /** The spec in the request's body; an empty one changes nothing. */
  static JsonNode read(Exchange exchange) {
    byte[] body = exchange.body();
    try {
      JsonNode spec =
          body.length == 0 ? Json.MAPPER.createObjectNode() : Json.MAPPER.readTree(body);
      RequestFields fields = new RequestFields();
      fields.normalize(spec, RequestShapes.SWARM_SPEC);
      fields.log(exchange);
      return spec;
    } catch (IOException e) {
      throw new ApiException(400, "invalid JSON: the body cannot be read");
    }
  }

  /**
   * Checks the requested spec of an existing cluster.
   *
   * @throws ApiException 400 when it changes a fixed field
   */
  static void check(ClusterRecord record, JsonNode requested) {
    JsonNode now = Json.MAPPER.valueToTree(of(record, null));
    checkFixedFields("", requested, now);
  }

  private static void checkFixedFields(String place, JsonNode requested, JsonNode now) {
    for (Map.Entry<String, JsonNode> field : requested.properties()) {
      String path = place + field.getKey();
      JsonNode value = field.getValue();
      JsonNode known = now.path(field.getKey());
      if (KEPT.contains(path) || CHANGED_BY_UPDATE.contains(path)) {
        continue;
      }
      if (value.isObject()) {
        checkFixedFields(path + ".", value, known);
      } else if (!value.equals(known) && !JsonBody.isUnset(value)) {
        throw new ApiException(400, path + " cannot be changed");
      }
    }
  }

  /** The requested limit of the task history, or the present one. */
  static int historyLimit(int now, JsonNode requested) {
    JsonNode limit = requested.path("Orchestration").path(HISTORY);
    if (limit.isMissingNode() || limit.isNull()) {
      return now;
    }
    if (!limit.canConvertToInt()) {
      throw new ApiException(400, "invalid task history limit: " + limit);
    }
    return limit.intValue();
  }

  /** Whether managers are to be locked after the update. */
  static boolean autolock(ClusterRecord record, JsonNode requested) {
    return requested
        .path("EncryptionConfig")
        .path("AutoLockManagers")
        .asBoolean(record.unlockKey() != null);
  }

  /**
   * The requested lifetime of certificates in nanoseconds, or the present one for 0.
   *
   * @throws ApiException 400 in Swarm's words (swarmkit manager/controlapi/cluster.go)
   */
  static long certExpiry(long now, JsonNode requested) {
    JsonNode expiry = requested.path("CAConfig").path("NodeCertExpiry");
    if (JsonBody.isUnset(expiry)) {
      return now;
    }
    long nanos = wholeNumber("node certificate expiry", expiry);
    if (nanos != now && nanos < MIN_CERT_EXPIRY) {
      throw ClusterAccess.refused(
          Outcome.Reason.INVALID_ARGUMENT, "minimum certificate expiry time is: 1h0m0s");
    }
    return nanos;
  }
}
