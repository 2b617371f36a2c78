package io.meshd.dataplane.switching;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.lb.LoadBalancer;
import io.meshd.dataplane.lb.ServiceTable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** A {@link ForwardingSpec} compiled for lookups. Immutable; swapped by reference. */
public final class ForwardingTables {
  /** Result of {@code slotOfPort} for a port without a TAP. */
  public static final int NO_SLOT = SwitchEntry.NO_SLOT;

  /** Tables without networks: every frame is dropped. */
  public static final ForwardingTables EMPTY = new ForwardingTables(List.of());

  private final LongTable<NetworkTable> byVni;
  private final LongTable<NetworkTable.Source> bySlot;
  private final List<PolicyTable> policies = new ArrayList<>();

  private ForwardingTables(List<NetworkTable> networks) {
    byVni = new LongTable<>(networks, network -> network.vni);
    List<NetworkTable.Source> sources = new ArrayList<>();
    networks.forEach(network -> sources.addAll(network.sources()));
    bySlot = new LongTable<>(sources, NetworkTable.Source::slot);
    for (NetworkTable network : networks) {
      if (network.policy != null) {
        policies.add(network.policy);
      }
    }
  }

  /**
   * Compiles a spec.
   *
   * @param slotOfPort number of a port's TAP in the loops, or {@link #NO_SLOT}
   * @param balancer balancer of the loops that will use the tables
   */
  public static ForwardingTables compile(
      ForwardingSpec spec, ToIntFunction<String> slotOfPort, LoadBalancer balancer) {
    return EMPTY.next(spec, slotOfPort, balancer);
  }

  /** Compiles a new spec whose policies begin without flows and counters. */
  public ForwardingTables next(
      ForwardingSpec spec, ToIntFunction<String> slotOfPort, LoadBalancer balancer) {
    return next(spec, slotOfPort, balancer, new PolicyState(null));
  }

  /**
   * Compiles a new spec, and reuses the tables of networks that have not changed.
   *
   * @param slotOfPort as for {@link #compile}
   * @param balancer balancer of the current tables
   * @param policies the state that the current tables use
   */
  public ForwardingTables next(
      ForwardingSpec spec,
      ToIntFunction<String> slotOfPort,
      LoadBalancer balancer,
      PolicyState policies) {
    balancer.beginSpec();
    List<NetworkTable> networks = new ArrayList<>(spec.networks().size());
    for (ForwardingSpec.Network network : spec.networks()) {
      NetworkTable old = network(network.vni());
      if (old != null && old.isOf(network, slotOfPort)) {
        old.services().forEach(balancer::keep);
        networks.add(old);
      } else {
        networks.add(new NetworkTable(network, slotOfPort, balancer, policies));
      }
    }
    return new ForwardingTables(networks);
  }

  /** The service of a virtual IP; null if there is none. */
  public @Nullable ServiceTable service(int vni, int ip) {
    NetworkTable network = byVni.get(vni);
    SwitchEntry entry = network == null ? null : network.byIp(ip);
    return entry == null ? null : entry.service();
  }

  /** Whether a network has an entry for an address, or may have it behind a router. */
  public boolean has(int vni, int ip) {
    NetworkTable network = byVni.get(vni);
    return network != null && network.reaches(ip);
  }

  List<PolicyTable> policies() {
    return policies;
  }

  @Nullable NetworkTable network(int vni) {
    return byVni.get(vni);
  }

  NetworkTable.@Nullable Source source(int slot) {
    return bySlot.get(slot);
  }
}
