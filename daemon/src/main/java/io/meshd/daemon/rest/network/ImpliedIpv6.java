package io.meshd.daemon.rest.network;

import io.meshd.api.Networks;
import io.meshd.daemon.state.Outcome;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Turns IPv6 on for a new overlay that has an IPv6 subnet or Docker's driver option, because
 * Docker's client refuses {@code enable_ipv6} in stack files.
 */
final class ImpliedIpv6 {
  private static final String OPTION = "com.docker.network.enable_ipv6";

  private ImpliedIpv6() {}

  /** Creates the network. The option alone never fails the request. */
  static Outcome create(
      Networks.CreateRequest request,
      Function<Networks.CreateRequest, Outcome> propose,
      Consumer<String> warn) {
    if (request.nodeLocal() || Boolean.TRUE.equals(request.enableIpv6())) {
      return propose.apply(request);
    }
    if (hasSubnet(request.ipam())) {
      return propose.apply(request.withIpv6());
    }
    if (hasOption(request.options())) {
      Outcome outcome = propose.apply(request.withIpv6());
      if (!(outcome instanceof Outcome.Refused refused
          && refused.reason() == Outcome.Reason.INVALID_ARGUMENT)) {
        return outcome;
      }
      warn.accept("the option %s has no effect: %s".formatted(OPTION, refused.message()));
    }
    return propose.apply(request);
  }

  private static boolean hasSubnet(Networks.@Nullable Ipam ipam) {
    return ipam != null
        && ipam.config() != null
        && ipam.config().stream()
            .anyMatch(one -> one != null && one.subnet() != null && one.subnet().contains(":"));
  }

  private static boolean hasOption(@Nullable Map<String, String> options) {
    return options != null && String.valueOf(options.get(OPTION)).matches("(?i)1|t|true");
  }
}
