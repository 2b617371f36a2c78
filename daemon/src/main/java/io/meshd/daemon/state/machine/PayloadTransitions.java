package io.meshd.daemon.state.machine;

import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadRecord;
import io.meshd.daemon.state.PayloadReference;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Applies commands for secrets and configs, with the messages of swarmkit's secret.go. */
final class PayloadTransitions {
  /** An incomplete payload without a new part for this long is abandoned. */
  private static final Duration ABANDONED_AFTER = Duration.ofMinutes(10);

  private PayloadTransitions() {}

  static String create(Draft draft, Command.CreatePayload command) {
    String refusal = PayloadRecord.refusal(command.name());
    if (refusal != null) {
      throw Refusal.invalid(refusal);
    }
    removeIncomplete(draft, command);
    Long held =
        holderOf(draft, command.kind(), command.name()).map(PayloadRecord::version).orElse(null);
    if (!Objects.equals(held, command.replaces())) {
      throw command.replaces() != null
          ? Refusal.outOfSequence()
          : Refusal.alreadyExists(command.kind().noun() + " " + command.name() + " already exists");
    }
    if (draft.payloads.records().containsKey(command.id())) {
      throw Refusal.alreadyExists(
          command.kind().noun() + " with ID " + command.id() + " already exists");
    }
    if (command.parts() < 1) {
      throw Refusal.invalid(command.kind().noun() + " data must not be empty");
    }
    if (command.parts() == 1) {
      takeName(draft, command.kind(), command.name(), command.id());
    }
    draft.payloads =
        draft
            .payloads
            .with(
                new PayloadRecord(
                    command.id(),
                    draft.version(),
                    draft.at(),
                    draft.at(),
                    command.kind(),
                    command.name(),
                    command.labels(),
                    command.template(),
                    command.parts(),
                    command.parts() - 1,
                    null))
            .with(command.id(), 0, command.first());
    return command.id();
  }

  private static Optional<PayloadRecord> holderOf(Draft draft, PayloadKind kind, String name) {
    return draft.payloads.records().values().stream()
        .filter(one -> one.holdsName() && one.kind() == kind && one.name().equalsIgnoreCase(name))
        .findAny();
  }

  private static void takeName(Draft draft, PayloadKind kind, String name, String id) {
    holderOf(draft, kind, name)
        .ifPresent(old -> draft.payloads = draft.payloads.with(old.supersededBy(id)));
  }

  /** Removes the superseded payloads that no spec, previous spec or unfinished task uses. */
  static void collect(Draft draft) {
    for (PayloadRecord old : draft.groups.supersededPayloads(draft)) {
      if (!draft.groups.usesPayload(draft, old.id())) {
        draft.payloads = draft.payloads.without(old);
      }
    }
  }

  /** Removes incomplete payloads: one with the same name, and all abandoned ones. */
  private static void removeIncomplete(Draft draft, Command.CreatePayload command) {
    Instant now = Times.parse(draft.at(), Instant.EPOCH);
    for (PayloadRecord other : Draft.sorted(draft.payloads.records())) {
      boolean sameName =
          other.kind() == command.kind() && other.name().equalsIgnoreCase(command.name());
      boolean abandoned = Times.parse(other.updatedAt(), now).plus(ABANDONED_AFTER).isBefore(now);
      if (!other.complete() && (sameName || abandoned)) {
        draft.payloads = draft.payloads.without(other);
      }
    }
  }

  static String add(Draft draft, Command.AddPayloadPart command) {
    PayloadRecord payload = draft.payloads.records().get(command.id());
    if (payload == null || command.number() != payload.parts() - payload.missing()) {
      throw new Refusal(
          Outcome.Reason.CONFLICT,
          "another secret or config with this name was created concurrently: try again");
    }
    if (payload.missing() == 1) {
      takeName(draft, payload.kind(), payload.name(), payload.id());
    }
    draft.payloads =
        draft
            .payloads
            .with(
                payload.with(payload.labels(), payload.missing() - 1, draft.version(), draft.at()))
            .with(command.id(), command.number(), command.part());
    return payload.id();
  }

  static String update(Draft draft, Command.UpdatePayload command) {
    PayloadRecord payload = known(draft, command.kind(), command.id());
    Refusal.requireSameVersion(payload.version(), command.version());
    draft.payloads =
        draft.payloads.with(payload.with(command.labels(), 0, draft.version(), draft.at()));
    return payload.id();
  }

  static String remove(Draft draft, Command.RemovePayload command) {
    PayloadRecord payload = known(draft, command.kind(), command.id());
    List<String> users =
        draft.services.values().stream()
            .filter(
                service ->
                    PayloadReference.of(service.spec().taskTemplate()).stream()
                        .anyMatch(reference -> reference.id().equals(payload.id())))
            .map(ServiceRecord::name)
            .sorted()
            .toList();
    if (!users.isEmpty()) {
      throw Refusal.invalid(
          "%s '%s' is in use by the following %s: %s"
              .formatted(
                  payload.kind().noun(),
                  payload.name(),
                  users.size() == 1 ? "service" : "services",
                  String.join(", ", users)));
    }
    draft.payloads = draft.payloads.without(payload);
    return payload.id();
  }

  private static PayloadRecord known(Draft draft, PayloadKind kind, String id) {
    PayloadRecord payload = draft.payloads.records().get(id);
    if (payload == null || payload.kind() != kind || !payload.complete()) {
      throw Refusal.notFound(kind.noun(), id);
    }
    return payload;
  }
}
