package io.meshd.daemon.rest.request;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.meshd.api.Containers;
import io.meshd.api.Networks;
import io.meshd.api.Secrets;
import io.meshd.api.Services;
import io.meshd.api.Swarm;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The field names of Docker's requests, as of API 1.55 (moby api/types): those of meshd's records,
 * and those that only Docker implements. A list has the shape of its elements.
 */
public final class RequestShapes {
  /** What is known about a field. */
  sealed interface Shape {}

  /** An object with fixed field names. */
  public record Fields(Map<String, Shape> byName) implements Shape {}

  enum Leaf implements Shape {
    /** A plain value, or an object with keys of the user's choice. */
    VALUE,
    /** A field that has an effect in Docker, and that meshd does not implement. */
    UNSUPPORTED
  }

  /** The spec of {@code swarm init} and {@code swarm update}, which has no record. */
  public static final Fields SWARM_SPEC =
      new Fields(
          Map.ofEntries(
              Map.entry("Name", Leaf.VALUE),
              Map.entry("Labels", Leaf.VALUE),
              Map.entry("StateLimit", Leaf.VALUE),
              Map.entry("VolumeWait", Leaf.VALUE),
              Map.entry("FlowCache", Leaf.VALUE),
              Map.entry("Orchestration", values("TaskHistoryRetentionLimit")),
              Map.entry(
                  "Raft",
                  values(
                      "SnapshotInterval",
                      "KeepOldSnapshots",
                      "LogEntriesForSlowFollowers",
                      "ElectionTick",
                      "HeartbeatTick")),
              Map.entry("Dispatcher", values("HeartbeatPeriod")),
              Map.entry(
                  "CAConfig",
                  values(
                      "NodeCertExpiry",
                      "ExternalCAs",
                      "SigningCACert",
                      "SigningCAKey",
                      "ForceRotate")),
              Map.entry("TaskDefaults", values("LogDriver")),
              Map.entry("EncryptionConfig", values("AutoLockManagers"))));

  private static final ClassValue<Fields> OF_RECORD =
      new ClassValue<>() {
        @Override
        protected Fields computeValue(Class<?> type) {
          Map<String, Shape> fields = new HashMap<>();
          for (RecordComponent component : type.getRecordComponents()) {
            JsonProperty named = component.getAccessor().getAnnotation(JsonProperty.class);
            fields.put(named.value(), ofType(component.getGenericType()));
          }
          fields.putAll(beyondRecord(type));
          return new Fields(Map.copyOf(fields));
        }
      };

  private RequestShapes() {}

  public static Fields of(Class<? extends Record> type) {
    return OF_RECORD.get(type);
  }

  /** The fields that a record lacks, or holds as an untyped map. */
  private static Map<String, Shape> beyondRecord(Class<?> type) {
    if (type == Services.TaskSpec.class) {
      return Map.of(
          "Resources",
          of(Containers.Resources.class),
          "LogDriver",
          of(Containers.LogDriver.class),
          "PluginSpec",
          Leaf.UNSUPPORTED,
          "NetworkAttachmentSpec",
          Leaf.UNSUPPORTED);
    } else if (type == Services.ContainerSpec.class) {
      return Map.of("DNSConfig", of(Containers.DnsConfig.class));
    } else if (type == Services.Placement.class) {
      return Map.of(
          "Preferences", of(Containers.PlacementPreference.class),
          "Platforms", of(Containers.Platform.class));
    } else if (type == Containers.Privileges.class) {
      return Map.of("CredentialSpec", Leaf.UNSUPPORTED);
    } else if (type == Services.ConfigReference.class) {
      return Map.of("Runtime", Leaf.UNSUPPORTED);
    } else if (type == Secrets.Spec.class) {
      return Map.of("Driver", Leaf.UNSUPPORTED);
    } else if (type == Networks.CreateRequest.class) {
      return Map.of("ConfigFrom", values("Network"));
    } else if (type == Swarm.InitRequest.class) {
      return Map.of("Spec", SWARM_SPEC);
    }
    return Map.of();
  }

  private static Shape ofType(Type type) {
    if (type instanceof ParameterizedType list && list.getRawType() == List.class) {
      return ofType(list.getActualTypeArguments()[0]);
    }
    return type instanceof Class<?> plain && plain.isRecord() ? OF_RECORD.get(plain) : Leaf.VALUE;
  }

  private static Fields values(String... names) {
    Map<String, Shape> fields = new HashMap<>();
    for (String name : names) {
      fields.put(name, Leaf.VALUE);
    }
    return new Fields(Map.copyOf(fields));
  }
}
