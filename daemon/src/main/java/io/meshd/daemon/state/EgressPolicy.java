package io.meshd.daemon.state;

import io.meshd.api.HostAndPort;
import io.meshd.api.Services;
import io.meshd.api.settings.LabelKeys;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.ipam.AddressSet;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Where tasks may connect outside their overlays. Nodes, trace and {@code service access} all
 * derive it here.
 *
 * @param items of {@code allow-to}, and for the servers of {@code --dns}; see {@link EgressRule}
 * @param audit whether other packets are only reported
 */
public record EgressPolicy(List<String> items, boolean audit) {
  public static final String LABEL = LabelKeys.PREFIX + ServiceSetting.ALLOW_TO.word();

  /**
   * What does not lead to a single host on the internet (RFC 6890), except the documentation
   * ranges. Of IPv6 only 2000::/3 is left, without Teredo and 6to4, which can embed a private IPv4
   * address.
   */
  private static final String SPECIAL =
      """
      0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 192.0.0.0/24
      192.168.0.0/16 198.18.0.0/15 224.0.0.0/3 ::/3 2001::/32 2002::/16 4000::/2 8000::/1""";

  public static final EgressPolicy OPEN = new EgressPolicy(List.of("0.0.0.0/0", "::/0"), false);
  private static final EgressPolicy CLOSED = new EgressPolicy(List.of(), false);

  /** The spec's task template, marked if the service has a list. */
  public static Services.TaskSpec template(Services.ServiceSpec spec) {
    return spec.taskTemplate().withRestrictedEgress(of(spec) != null);
  }

  /** Null for a service without a list. */
  public static @Nullable EgressPolicy of(Services.ServiceSpec spec) {
    return of(ServiceAccess.of(spec), spec.taskTemplate());
  }

  /**
   * The policy of a task with restricted egress. It is open once the user has removed the list, and
   * closed if the list is unknown, as in a state that meshd 0.6 has stored.
   */
  public static EgressPolicy of(TaskRecord task, ClusterState state) {
    ServiceRecord service = state.services().get(task.serviceId());
    if (service == null) {
      return Objects.requireNonNullElse(of(task.lastAccess(), task.spec()), CLOSED);
    }
    Map<String, String> labels = service.spec().labels();
    boolean labelled =
        labels != null && labels.keySet().stream().anyMatch(key -> LabelKeys.is(key, LABEL));
    return Objects.requireNonNullElse(
        of(ServiceAccess.of(service.spec()), task.spec()),
        labelled || service.isUpToDate(task) ? CLOSED : OPEN);
  }

  private static @Nullable EgressPolicy of(@Nullable ServiceAccess access, Services.TaskSpec task) {
    Services.Policy policy = access == null ? null : access.policy();
    if (policy == null || policy.allowTo() == null) {
      return null;
    }
    return new EgressPolicy(policy.allowTo(), "audit".equals(policy.mode()))
        .withResolvers(TaskRecord.resolvers(task));
  }

  /** Adds port 53 of DNS servers. meshd asks those of {@code --dns} from the task's namespace. */
  public EgressPolicy withResolvers(List<String> servers) {
    Stream<String> added =
        servers.stream()
            .filter(server -> !server.contains("/") && EgressRule.isBlock(server))
            .map(server -> HostAndPort.join(server, 53))
            .flatMap(server -> Stream.of(server, server + "/udp"));
    return new EgressPolicy(Stream.concat(items.stream(), added).distinct().toList(), audit);
  }

  /** The addresses and blocks that {@code public} excludes. */
  public static Set<String> notPublic(ClusterState state) {
    Set<String> all = new HashSet<>(List.of(SPECIAL.split("\\s", -1)));
    state.nodes().values().forEach(node -> all.addAll(List.of(node.address(), node.vtep())));
    for (ServiceRecord service : state.services().values()) {
      service.ports().forEach(port -> all.addAll(FloatingIps.of(port)));
    }
    return all;
  }

  public List<EgressRule> rules() {
    return items.stream().map(EgressRule::parse).toList();
  }

  /** The first rule that allows a packet. */
  public Optional<EgressRule> match(ClusterState state, InetAddress to, int protocol, int port) {
    boolean isPublic = !AddressSet.parse(notPublic(state)).contains(to);
    return rules().stream()
        .filter(rule -> rule.ports().contain(protocol, port))
        .filter(
            rule ->
                rule.block() == null
                    ? isPublic
                    : AddressSet.parse(List.of(rule.block())).contains(to))
        .findFirst();
  }
}
