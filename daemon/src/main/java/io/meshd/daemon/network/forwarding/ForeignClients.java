package io.meshd.daemon.network.forwarding;

import io.meshd.api.SpecOutline;
import io.meshd.daemon.state.AllowRule;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceAccess;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds rules with a short name, such as {@code app}, that admit a service outside their stack
 * because the stack has none of that name on the network.
 */
public final class ForeignClients {
  private final ClusterState state;
  private final Map<String, NetworkMembers> networks = new HashMap<>();

  /** By the names of their services. */
  private final Map<String, String> stacks = new HashMap<>();

  /** {@code state}: a manager's. */
  public ForeignClients(ClusterState state) {
    this.state = state;
    for (ServiceRecord service : state.services().values()) {
      Map<String, String> labels = service.spec().labels();
      String stack = labels == null ? null : labels.get(SpecOutline.STACK_LABEL);
      if (stack != null) {
        stacks.put(service.name(), stack);
      }
    }
  }

  /** One such client for each of the service's rules, by the rule's text. */
  public Map<String, String> of(ServiceRecord service) {
    Map<String, String> found = new TreeMap<>();
    ServiceAccess access = ServiceAccess.of(service.spec());
    String stack = access == null ? null : access.stack();
    if (access == null || stack == null) {
      return found;
    }
    for (String text : access.rules()) {
      AllowRule rule = AllowRule.parse(text);
      if (rule.kind() == null && !rule.everybody()) {
        ServiceSpecs.networks(service.spec()).stream()
            .map(on -> networks.computeIfAbsent(on.target(), id -> new NetworkMembers(state, id)))
            .flatMap(members -> members.named(rule, stack).stream())
            .filter(client -> !isIn(stack, client.name) && !namesStack(rule, client.name))
            .findFirst()
            .ifPresent(client -> found.put(text, client.name));
      }
    }
    return found;
  }

  /** A rule such as {@code monitoring_*} or {@code blog_app} is meant for another stack. */
  private boolean namesStack(AllowRule rule, String client) {
    String stack = stacks.get(client);
    return rule.pattern().endsWith("_*")
        || rule.pattern().startsWith("*_")
        || (stack != null && isIn(stack, rule.pattern()));
  }

  private static boolean isIn(String stack, String name) {
    return name.toLowerCase(Locale.ROOT).startsWith(stack.toLowerCase(Locale.ROOT) + "_");
  }
}
