package io.meshd.daemon.state;

import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A service's policy and routed subnets. Its tasks keep them when the service is removed.
 *
 * @param stack in which the rules' short names are looked up first
 */
public record ServiceAccess(
    @Nullable String stack, Services.@Nullable Policy policy, @Nullable List<String> routes) {

  /** Null for a service without a policy and without routes. */
  public static @Nullable ServiceAccess of(Services.ServiceSpec spec) {
    Services.EndpointSpec endpoint = spec.endpointSpec();
    if (endpoint == null || (endpoint.policy() == null && endpoint.routes() == null)) {
      return null;
    }
    String stack = spec.labels() == null ? null : spec.labels().get(SpecOutline.STACK_LABEL);
    return new ServiceAccess(stack, endpoint.policy(), endpoint.routes());
  }

  /** The items of {@code allow-from}; see {@link AllowRule}. */
  public List<String> rules() {
    return policy == null || policy.allowFrom() == null ? List.of() : policy.allowFrom();
  }

  /** The routed subnets, in CIDR notation. */
  public List<String> subnets() {
    return routes == null ? List.of() : routes;
  }
}
