package io.meshd.daemon.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.DryRuns;
import io.meshd.api.Paths;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Stands in for the content and the IDs of the secrets and configs that a dry run stores. */
final class TrialPayloads {
  private final Set<Stored> stored = new HashSet<>();

  private record Stored(PayloadKind kind, String name) {
    /** Null for a call that concerns no secret or config. */
    static @Nullable Stored of(DryRuns.Call call) {
      String name = call.body().path("Name").asText();
      if (call.path().startsWith(Paths.SECRETS)) {
        return new Stored(PayloadKind.SECRET, name);
      }
      return call.path().startsWith(Paths.CONFIGS) ? new Stored(PayloadKind.CONFIG, name) : null;
    }

    Optional<PayloadRecord> in(ClusterState state) {
      return state.payloads().of(kind).values().stream()
          .filter(payload -> payload.name().equals(name))
          .findAny();
    }
  }

  /** The call's body as the real call would have it. */
  JsonNode complete(DryRuns.Call call, ClusterState state) {
    if (!(call.body().deepCopy() instanceof ObjectNode body)) {
      return call.body();
    }
    Stored payload = Stored.of(call);
    if (payload == null) {
      resolve(body, PayloadKind.SECRET, "Secret", state);
      resolve(body, PayloadKind.CONFIG, "Config", state);
      return body;
    }
    stored.add(payload);
    if (body.has(DryRuns.DATA_SIZE)) {
      body.put("Data", Base64.getEncoder().encodeToString(content(body, payload, state)));
    }
    return body.remove(List.of(DryRuns.DATA_SIZE, DryRuns.DATA_DIGEST));
  }

  /** The stored content if it has the body's digest; else other bytes of the body's size. */
  private static byte[] content(JsonNode body, Stored payload, ClusterState state) {
    byte[] old = payload.in(state).map(state.payloads()::content).orElse(new byte[0]);
    if (old.length > 0 && DryRuns.digest(old).equals(body.path(DryRuns.DATA_DIGEST).asText())) {
      return old;
    }
    byte[] other =
        new byte[Math.clamp(body.path(DryRuns.DATA_SIZE).asLong(), 0, PayloadKind.CONFIG.limit())];
    if (other.length > 0 && Arrays.equals(old, other)) {
      other[0] = ' ';
    }
    return other;
  }

  /** New content gets a new ID, which the client cannot know yet. */
  private void resolve(JsonNode spec, PayloadKind kind, String field, ClusterState state) {
    for (JsonNode reference : spec.at("/TaskTemplate/ContainerSpec/" + field + "s")) {
      Stored named = new Stored(kind, reference.path(field + "Name").asText());
      if (stored.contains(named) && reference instanceof ObjectNode object) {
        named.in(state).ifPresent(payload -> object.put(field + "ID", payload.id()));
      }
    }
  }

  /** What the call has changed of an existing secret or config; null for any other call. */
  static DryRuns.@Nullable Change change(
      DryRuns.Call call, ClusterState before, ClusterState after) {
    Stored payload = Stored.of(call);
    PayloadRecord old = payload == null ? null : payload.in(before).orElse(null);
    PayloadRecord now = payload == null ? null : payload.in(after).orElse(null);
    if (old == null || now == null) {
      return null;
    }
    List<DryRuns.Field> fields = new ArrayList<>();
    if (!old.id().equals(now.id())) {
      fields.add(new DryRuns.Field("Data", null, null));
    }
    if (!old.labels().equals(now.labels())) {
      fields.add(new DryRuns.Field("Labels", null, null));
    }
    return new DryRuns.Change(fields, false);
  }
}
