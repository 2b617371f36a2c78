package io.meshd.daemon.state.machine;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ChosenAddresses;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.KeptAddresses;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.ipam.Ipv4;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Allocates a service's {@link KeptAddresses}. Clients such as nginx resolve a name only once, so
 * the slot gets the address to which the service's name has led, also if that is a virtual IP.
 */
final class KeptAddressAllocator {

  private KeptAddressAllocator() {}

  /**
   * Null for a service that keeps no addresses.
   *
   * @param spec with IDs as its networks
   * @param old the service before the update, or an empty record with the homes of a new one
   */
  static @Nullable KeptAddresses allocate(
      Draft draft, Services.ServiceSpec spec, ServiceRecord old) {
    if (!draft.means(CommandFormat.KEPT_ADDRESSES)
        || !ComposeLabels.hasOwnAddress(spec.taskTemplate())
        || !ServiceSpecs.dnsrr(spec)
        || !ServiceSpecs.mode(spec).equals("replicated")
        || ServiceSpecs.networks(spec).isEmpty()) {
      return null;
    }
    Services.UpdateConfig rollback = spec.rollbackConfig();
    if (ServiceSpecs.startsFirst(spec) || (rollback != null && rollback.startsFirst())) {
      throw Refusal.invalid(
          "only one task at a time can have the address of service %s: for start-first, change the project's file and deploy it, or use the endpoint mode vip"
              .formatted(spec.name()));
    }
    long slot = SlotAddresses.isUsedBy(spec) ? 1 : slot(draft, old);
    List<Attachment> attachments = new ArrayList<>();
    for (Services.NetworkAttachmentConfig config : ServiceSpecs.networks(spec)) {
      NetworkRecord network = draft.network(config.target());
      attachments.add(
          Optional.ofNullable(ChosenAddresses.on(network, spec).ofSlot(slot))
              .or(() -> present(draft, old, network, slot))
              .map(address -> Draft.attachment(network, Ipv4.parse(address)))
              .or(() -> draft.attach(network))
              .orElseThrow(() -> ServiceAddresses.full(network)));
    }
    return new KeptAddresses(slot, List.copyOf(attachments));
  }

  /** The slot that would be left with one replica: volumes are named after their slots. */
  private static long slot(Draft draft, ServiceRecord old) {
    if (old.keptAddresses() != null) {
      return old.keptAddresses().slot();
    }
    Comparator<TaskRecord> inUseFirst =
        Comparator.comparing(
            task -> !(task.running() || (task.wanted() && old.homes().containsKey(task.slot()))));
    return draft.groups.tasksOfService(draft, old.id()).stream()
        .filter(task -> task.desiredState() != TaskState.REMOVE)
        .min(inUseFirst.thenComparingLong(TaskRecord::slot))
        .map(TaskRecord::slot)
        .or(() -> old.homes().keySet().stream().min(Comparator.naturalOrder()))
        .orElse(1L);
  }

  /**
   * The address of the service's name on the network. One that the user had chosen is given back:
   * it may be meant for another service now, and a rollback needs it.
   */
  private static Optional<String> present(
      Draft draft, ServiceRecord old, NetworkRecord network, long slot) {
    Stream<Attachment> kept =
        Stream.ofNullable(old.keptAddresses()).flatMap(all -> all.attachments().stream());
    Stream<Attachment> virtual =
        old.virtualIps().stream()
            .filter(vip -> vip.networkId().equals(network.id()))
            .map(vip -> Draft.attachment(network, ServiceRecord.address(vip)));
    Stream<Attachment> ofTask =
        draft.groups.tasksOfService(draft, old.id()).stream()
            .filter(task -> task.slot() == slot && task.wanted())
            .sorted(Comparator.comparing(TaskRecord::id))
            .flatMap(task -> task.attachments().stream());
    List<String> chosen = ChosenAddresses.on(network, old.spec()).all();
    return Stream.concat(kept, Stream.concat(virtual, ofTask))
        .filter(at -> at.networkId().equals(network.id()))
        .map(Attachment::address)
        .filter(address -> !chosen.contains(address))
        .findFirst();
  }
}
