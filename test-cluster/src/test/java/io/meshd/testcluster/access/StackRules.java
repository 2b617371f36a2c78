package io.meshd.testcluster.access;

import io.meshd.testcluster.access.StackPlan.Published;
import io.meshd.testcluster.access.StackPlan.Service;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The rules of a stack. A service or a port without an entry has no such label.
 *
 * @param audited services with {@code policy-mode: audit}; each has an {@code allowFrom}
 */
record StackRules(
    Map<Service, List<Item>> allowFrom,
    Set<Service> audited,
    Map<Published, List<String>> allowLists,
    Map<Service, List<Item>> allowTo) {
  /**
   * An item of {@code allow-from} or {@code allow-to}.
   *
   * @param client a service's name, or a prefix and an asterisk; in {@code allow-to} the
   *     destination
   */
  record Item(String client, Ports ports) {
    String text() {
      return client + ports.text();
    }
  }

  /** The part of an item after the client, and its meaning. */
  record Ports(String text, List<String> protocols, int first, int last) {}
}
