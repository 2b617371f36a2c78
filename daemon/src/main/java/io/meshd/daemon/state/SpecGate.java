package io.meshd.daemon.state;

import static io.meshd.daemon.state.ServiceSpecs.publishedPort;

import io.meshd.api.Services.EndpointSpec;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.Services.TaskSpec;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.DiscoverySocket;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Since which {@link CommandFormat} a setting of services exists, and which nodes must know it. All
 * managers always must, or they would store different specs from one log entry. Old entries replay
 * by these gates, so a released one never changes.
 *
 * @param values the setting's values in a spec; null for a field that is not set
 * @param name names the setting in the error about a node that is too old
 * @param isRule whether every node has to enforce a value
 */
public record SpecGate<V>(
    int format,
    Function<ServiceSpec, Stream<@Nullable V>> values,
    String name,
    Predicate<V> isRule) {

  private static final List<SpecGate<?>> ALL =
      newestFirst(
          ofSpec(CommandFormat.CONTAINERS, ServiceSpecs::container),
          ofTask(CommandFormat.PAYLOADS, PayloadReference::any),
          ofSpec(CommandFormat.JOBS, ServiceSpecs::job),
          ofSpec(CommandFormat.HOST_NETWORK, ServiceSpecs::namesHostNetwork),
          ofTask(
              CommandFormat.GENERIC_RESOURCES, task -> !GenericResources.reserved(task).isEmpty()),
          ofTask(CommandFormat.SWAP_AND_IMAGE_OPTIONS, ServiceSpecs::hasSwapOrImageOptions),
          ofPort(
                  CommandFormat.ACCESS_AND_ADDRESSES,
                  port -> port.allow() == null ? null : List.of(publishedPort(port), port.allow()))
              .onAllNodes("an allow-list", _ -> true),
          ofPort(CommandFormat.ACCESS_AND_ADDRESSES, PortConfig::floatingIps)
              .onAllNodes("a floating address", _ -> true),
          ofEndpoint(CommandFormat.ACCESS_AND_ADDRESSES, EndpointSpec::policy)
              .onAllNodes("a policy", policy -> policy.allowFrom() != null),
          ofEndpoint(CommandFormat.ACCESS_AND_ADDRESSES, EndpointSpec::routes)
              .onAllNodes("a route", _ -> true),
          ofEndpoint(CommandFormat.ACCESS_AND_ADDRESSES, EndpointSpec::addresses),
          ofTask(CommandFormat.ACCESS_AND_ADDRESSES, task -> HostAccessCheck.host(task) != null),
          ofTask(CommandFormat.DISCOVERY_SOCKET, DiscoverySocket::isUsedBy),
          ofEndpoint(CommandFormat.PUBLISH_NETWORK, EndpointSpec::publishNetwork),
          // On all nodes, so that a downgraded one is drained: it would ignore edits of the list.
          ofEndpoint(
                  CommandFormat.RESTRICTED_EGRESS,
                  endpoint -> endpoint.policy() == null ? null : endpoint.policy().allowTo())
              .onAllNodes("an allow-to list", _ -> true),
          ofTask(CommandFormat.RESTRICTED_EGRESS, task -> task.restrictedEgress() != null),
          ofPort(
                  CommandFormat.STAND_IN_ADDRESSES,
                  port -> ServiceSpecs.preservesStrictly(port) ? publishedPort(port) : null)
              .onAllNodes("a port with preserve-strict", _ -> true),
          ofPort(
              CommandFormat.INGRESS_SOURCE,
              port ->
                  IngressSource.OVERLAY.equals(port.clientAddress()) ? publishedPort(port) : null),
          ofEndpoint(
              CommandFormat.SITES,
              endpoint -> endpoint.balancing() == null ? null : endpoint.balancing().preferSame()),
          ofEndpoint(CommandFormat.EXCLUSIVE_ADDRESSES, EndpointSpec::floatingExclusive)
              .onAllNodes("an exclusive floating address", exclusive -> exclusive));

  /** The labels of services that the leader reads, and that have no field in the spec. */
  private static final List<Label<ServiceSpec>> LABELS =
      List.of(
          new Label<>(
              CommandFormat.STOPPED_SERVICES, ComposeLabels.STOPPED, ComposeLabels::isStopped));

  /**
   * A label that an older manager would store and ignore. The API refuses it until all managers
   * know the format. It is no part of {@link #formatOf}, because old log entries may have any
   * label.
   */
  public record Label<S>(int format, String key, Predicate<S> isSet) {}

  /** What every node has to enforce. {@code value} tells a changed rule from an unchanged one. */
  public record Rule(String kind, Object value, int format) {}

  /** The format that the managers need for a spec. */
  public static int formatOf(ServiceSpec spec) {
    return ALL.stream()
        .filter(gate -> gate.values.apply(spec).anyMatch(Objects::nonNull))
        .mapToInt(SpecGate::format)
        .findFirst()
        .orElse(CommandFormat.FIRST);
  }

  /** The labels that {@code spec} adds; {@code old} is null for a new service. */
  public static Stream<Label<ServiceSpec>> addedLabels(
      ServiceSpec spec, @Nullable ServiceSpec old) {
    return LABELS.stream()
        .filter(label -> label.isSet.test(spec) && (old == null || !label.isSet.test(old)));
  }

  public static List<Rule> rulesOf(ServiceSpec spec) {
    return ALL.stream().flatMap(gate -> gate.rules(spec)).toList();
  }

  private Stream<Rule> rules(ServiceSpec spec) {
    return values
        .apply(spec)
        .filter(value -> value != null && isRule.test(value))
        .map(value -> new Rule(name, value, format));
  }

  private SpecGate(int format, Function<ServiceSpec, Stream<@Nullable V>> values) {
    this(format, values, "", _ -> false);
  }

  private static List<SpecGate<?>> newestFirst(SpecGate<?>... gates) {
    return Stream.of(gates).sorted(Comparator.comparingInt(gate -> -gate.format)).toList();
  }

  private static SpecGate<ServiceSpec> ofSpec(int format, Predicate<ServiceSpec> isSet) {
    return new SpecGate<>(format, spec -> Stream.of(spec).filter(isSet));
  }

  private static SpecGate<TaskSpec> ofTask(int format, Predicate<TaskSpec> isSet) {
    return new SpecGate<>(format, spec -> Stream.ofNullable(spec.taskTemplate()).filter(isSet));
  }

  private static <V> SpecGate<V> ofEndpoint(int format, Function<EndpointSpec, @Nullable V> field) {
    return new SpecGate<>(format, spec -> Stream.ofNullable(spec.endpointSpec()).map(field));
  }

  private static <V> SpecGate<V> ofPort(int format, Function<PortConfig, @Nullable V> field) {
    return new SpecGate<>(
        format, spec -> ServiceSpecs.ports(spec).stream().filter(Objects::nonNull).map(field));
  }

  private SpecGate<V> onAllNodes(String words, Predicate<V> when) {
    return new SpecGate<>(format, values, words, when);
  }
}
