package io.meshd.daemon.rest.service;

import io.meshd.api.Services;
import io.meshd.daemon.state.EgressPolicy;
import io.meshd.daemon.state.EgressRule;
import io.meshd.ipam.Ipv4;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Warns where a request about {@code allow-to} opens more than its user may expect. */
final class EgressWarnings {
  private static final Pattern IPV4_SUBNET = Pattern.compile("([\\d.]+)/(\\d{1,2})");

  private EgressWarnings() {}

  /** {@code old}: null for a new service. The state has accepted {@code spec}. */
  static List<String> of(Services.ServiceSpec spec, Services.@Nullable ServiceSpec old) {
    EgressPolicy policy = EgressPolicy.of(spec);
    if (policy == null) {
      return old == null || EgressPolicy.of(old) == null
          ? List.of()
          : List.of(
              "service %s no longer has %s: its tasks can connect anywhere"
                  .formatted(spec.name(), EgressPolicy.LABEL));
    }
    List<String> warnings = new ArrayList<>();
    if (policy.audit()) {
      warnings.add(
          "audit mode also suspends any allow-from of service %s, and the deny of its networks"
              .formatted(spec.name()));
    }
    for (EgressRule rule : policy.rules()) {
      Matcher subnet = IPV4_SUBNET.matcher(String.valueOf(rule.block()));
      if (subnet.matches()
          && (Ipv4.parse(subnet.group(1)) & (0xffff_ffffL >> Integer.parseInt(subnet.group(2))))
              != 0) {
        warnings.add(
            "allow-to item %s allows its whole subnet: for one address, omit the prefix length"
                .formatted(rule.text()));
      }
    }
    return warnings;
  }
}
