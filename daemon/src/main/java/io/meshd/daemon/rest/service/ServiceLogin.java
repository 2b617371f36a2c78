package io.meshd.daemon.rest.service;

import io.meshd.api.Services;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the registry login to store with a requested spec. It is never one for another registry
 * than the image's, and the response warns of a login that is left out for that reason.
 */
record ServiceLogin(Exchange exchange, RequestFields fields, Services.ServiceSpec spec) {
  /**
   * The request's login, or else a stored one; {@link RegistryAuth#NONE} if the spec gets none.
   *
   * @param old the service that the spec updates or overrides; null for a new one
   */
  RegistryAuth choose(@Nullable ServiceRecord old) {
    RegistryAuth sent = RegistryAuthHeader.of(exchange);
    if (sent != null) {
      RegistryAuth own = ifOwn(bound(sent, spec), "the request's");
      if (own.orNull() != null || sent.orNull() == null) {
        return own;
      }
    }
    return old == null ? RegistryAuth.NONE : ifOwn(stored(old), "its stored");
  }

  /** Like {@link #choose} for an update's command: null if the service keeps its login. */
  @Nullable RegistryAuth replacement(ServiceRecord old) {
    RegistryAuth chosen = choose(old);
    return chosen.equals(bound(old.registryAuth(), old.spec())) ? null : chosen;
  }

  private RegistryAuth stored(ServiceRecord old) {
    String from = exchange.query("registryAuthFrom");
    return switch (from == null ? "" : from) {
      case "", "spec" -> bound(old.registryAuth(), old.spec());
      case "previous-spec" -> {
        Services.ServiceSpec previous = old.rollbackSpec();
        if (previous == null) {
          throw new ApiException(400, "service does not have a previous spec");
        }
        yield bound(old.previousRegistryAuth(), previous);
      }
      default -> throw new ApiException(400, "unsupported registryAuthFrom value");
    };
  }

  private static RegistryAuth bound(@Nullable RegistryAuth login, Services.ServiceSpec spec) {
    return login == null
        ? RegistryAuth.NONE
        : login.boundTo(RegistryAuth.imageOf(spec.taskTemplate()));
  }

  private RegistryAuth ifOwn(RegistryAuth login, String whose) {
    if (!ServiceSpecs.container(spec)) {
      return RegistryAuth.NONE; // a process has no image
    }
    String image = RegistryAuth.imageOf(spec.taskTemplate());
    if (login.isFor(image)) {
      return login;
    }
    fields.warn(
        "service %s: %s login is for %s, so it is not used for an image of %s; a private image needs `docker login` and --with-registry-auth"
            .formatted(spec.name(), whose, login.registry(), RegistryAuth.registryOf(image)));
    return RegistryAuth.NONE;
  }
}
