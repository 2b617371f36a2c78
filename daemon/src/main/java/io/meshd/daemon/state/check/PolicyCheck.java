package io.meshd.daemon.state.check;

import io.meshd.api.Services;
import io.meshd.daemon.state.AllowRule;
import io.meshd.daemon.state.KeptNetworks;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceAccess;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.commons.lang3.StringUtils;

/** Checks a service's policy and routed subnets. */
public final class PolicyCheck {
  static final int MAX_RULES = 1000;
  private static final int MAX_ROUTES = 100;
  private static final int SHOWN_CHARS = 80;

  private PolicyCheck() {}

  /**
   * A rule may name a service that does not exist yet.
   *
   * @param networks the spec's, with IDs as targets
   */
  public static void check(
      Map<String, NetworkRecord> overlays,
      Services.ServiceSpec spec,
      List<Services.NetworkAttachmentConfig> networks) {
    ServiceAccess access = ServiceAccess.of(spec);
    if (access != null) {
      checkSyntax(spec);
      checkEffect(
          spec.name(),
          access,
          networks.stream()
              .flatMap(config -> Stream.ofNullable(overlays.get(config.target())))
              .toList());
    }
  }

  static void checkSyntax(Services.ServiceSpec spec) {
    ServiceAccess access = ServiceAccess.of(spec);
    if (access == null) {
      return;
    }
    String mode = access.policy() == null ? null : access.policy().mode();
    if (mode != null && !mode.equals("enforce") && !mode.equals("audit")) {
      throw Refusal.invalid(
          "invalid policy-mode \"%s\": use enforce or audit".formatted(shown(mode)));
    }
    requireAtMost(MAX_RULES, access.rules(), "allow-from");
    for (String rule : access.rules()) {
      try {
        AllowRule.parse(Objects.requireNonNullElse(rule, ""));
      } catch (IllegalArgumentException e) {
        throw Refusal.invalid(
            "invalid allow-from rule \"%s\": %s".formatted(shown(rule), e.getMessage()));
      }
    }
    requireAtMost(MAX_ROUTES, access.subnets(), "routes");
    access.subnets().forEach(route -> checkRoute(Objects.requireNonNullElse(route, "")));
  }

  static void requireAtMost(int limit, List<String> items, String setting) {
    if (items.size() > limit) {
      throw Refusal.invalid(
          "%s has %d items: at most %d are allowed".formatted(setting, items.size(), limit));
    }
  }

  private static void checkRoute(String route) {
    try {
      var _ = route.contains(":") ? Cidr6.parse(route) : Cidr.parse(route);
    } catch (IllegalArgumentException _) {
      throw Refusal.invalid(
          "invalid subnet \"%s\" in routes: use CIDR notation, such as 10.8.0.0/24 or fd00:8::/64"
              .formatted(shown(route)));
    }
  }

  /** Refuses settings that would have no effect. */
  private static void checkEffect(
      String service, ServiceAccess access, List<NetworkRecord> overlays) {
    Services.Policy policy = access.policy();
    boolean inbound = policy != null && (policy.allowFrom() != null || policy.allowTo() == null);
    if (overlays.isEmpty() && (inbound || !access.subnets().isEmpty())) {
      throw Refusal.invalid(
          ("allow-from, policy-mode and routes apply only to overlay networks, and service %s is"
                  + " attached to none; to restrict a published port, use its allow setting")
              .formatted(service));
    }
    for (String route : access.subnets()) {
      if (overlays.stream().allMatch(network -> covers(network, route))) {
        throw Refusal.invalid(
            ("subnet %s in routes is part of network %s, where a task may use only its own address:"
                    + " list the subnets behind the task")
                .formatted(route, overlays.getFirst().name()));
      }
    }
  }

  private static boolean covers(NetworkRecord network, String route) {
    return route.contains(":")
        ? network.ipv6() != null
            && Cidr6.parse(network.ipv6().subnet()).contains(Cidr6.parse(route))
        : KeptNetworks.subnets(network).stream().anyMatch(own -> own.contains(Cidr.parse(route)));
  }

  static String shown(String text) {
    return StringUtils.abbreviate(text, SHOWN_CHARS);
  }
}
