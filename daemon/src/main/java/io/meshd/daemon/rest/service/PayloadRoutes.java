package io.meshd.daemon.rest.service;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Lists;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.Secrets;
import io.meshd.api.Services;
import io.meshd.api.settings.LabelKeys;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.request.Filters;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.PayloadRecord;
import io.meshd.daemon.state.SupersededUse;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.template.TaskTemplates;
import io.meshd.daemon.state.template.TemplateFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** {@code /secrets} or {@code /configs}, with the messages of moby and swarmkit. */
final class PayloadRoutes {
  private static final Set<String> FILTERS = Set.of("names", "name", "id", "label");

  private static final String ONLY_LABELS = "only updates to Labels are allowed";

  /** The only supported template language. */
  private static final String GOLANG = "golang";

  private final ClusterAccess cluster;
  private final Ids ids;
  private final PayloadKind kind;

  PayloadRoutes(ClusterAccess cluster, Ids ids, PayloadKind kind) {
    this.cluster = cluster;
    this.ids = ids;
    this.kind = kind;
  }

  void addTo(Routes routes) {
    String path = kind == PayloadKind.SECRET ? Paths.SECRETS : Paths.CONFIGS;
    cluster.add(routes, "GET", path, this::list);
    cluster.add(routes, "GET", path + "/{id}", this::inspect);
    cluster.add(routes, "POST", path + "/create", this::create);
    cluster.add(routes, "POST", path + "/{id}/update", this::update);
    cluster.add(routes, "DELETE", path + "/{id}", this::remove);
  }

  private void list(Exchange exchange, Proposer proposer) {
    Filters filters = Filters.of(exchange, FILTERS);
    ClusterState state = proposer.state();
    List<PayloadRecord> found =
        state.payloads().of(kind).values().stream()
            .filter(payload -> matches(payload, filters))
            .sorted(Comparator.comparing(PayloadRecord::createdAt).thenComparing(PayloadRecord::id))
            .toList();
    // Each view, with its copy of the content, exists only while it is sent.
    exchange.respond(200, Lists.transform(found, payload -> view(payload, state)));
  }

  /** Names and IDs are alternatives here (swarmkit manager/controlapi, ListSecrets). */
  private static boolean matches(PayloadRecord payload, Filters filters) {
    List<String> names = filters.get("names");
    List<String> prefixes = filters.get("name");
    List<String> ids = filters.get("id");
    boolean unfiltered = names.isEmpty() && prefixes.isEmpty() && ids.isEmpty();
    return (unfiltered
            || names.contains(payload.name())
            || prefixes.stream().anyMatch(payload.name()::startsWith)
            || ids.stream().anyMatch(payload.id()::startsWith))
        && filters.swarmLabels("label", payload.labels());
  }

  private void inspect(Exchange exchange, Proposer proposer) {
    ClusterState state = proposer.state();
    exchange.respond(200, view(Lookup.payload(state, kind, exchange.param("id")), state));
  }

  private static Secrets.Secret view(PayloadRecord payload, ClusterState state) {
    String template = payload.template();
    return new Secrets.Secret(
        payload.id(),
        new Services.Version(payload.version()),
        payload.createdAt(),
        payload.updatedAt(),
        new Secrets.Spec(
            payload.name(),
            payload.labels(),
            payload.kind() == PayloadKind.SECRET
                ? null
                : Base64.getEncoder().encodeToString(state.payloads().content(payload)),
            template == null ? null : new Secrets.Driver(template, null)));
  }

  void create(Exchange exchange, Proposer proposer) {
    exchange.respond(201, new Secrets.CreateResponse(store(read(exchange), null, proposer)));
  }

  /** {@code replaces}: as in {@link Command.CreatePayload}. Returns the new ID. */
  private String store(Secrets.Spec spec, @Nullable Long replaces, Proposer proposer) {
    String name = Objects.requireNonNullElse(spec.name(), "");
    String refusal = PayloadRecord.refusal(name);
    if (refusal != null) {
      throw refused(refusal);
    }
    byte[] content = content(spec);
    String template = template(spec.templating());
    try {
      if (template != null) {
        TaskTemplates.check(kind, name, new String(content, StandardCharsets.UTF_8));
      }
    } catch (TemplateFailure e) {
      throw ClusterAccess.error(e);
    }
    List<PayloadPart> parts = PayloadPart.split(content);
    String id = ids.next();
    ClusterAccess.propose(
        proposer,
        new Command.CreatePayload(
            cluster.now(),
            id,
            kind,
            name,
            labels(spec),
            template,
            parts.size(),
            parts.getFirst(),
            replaces));
    for (int i = 1; i < parts.size(); i++) {
      ClusterAccess.propose(
          proposer, new Command.AddPayloadPart(cluster.now(), id, i, parts.get(i)));
    }
    return id;
  }

  /** Reads the spec without the parser's message, which could quote the secret. */
  private static Secrets.Spec read(Exchange exchange) {
    JsonNode body;
    try {
      body = Json.MAPPER.readTree(exchange.body());
    } catch (IOException _) {
      throw new ApiException(400, JsonBody.INVALID + "the body cannot be read");
    }
    String driver = JsonBody.field(JsonBody.field(body, "Driver"), "Name").asText("");
    if (!driver.isEmpty()) {
      throw new ApiException(
          400,
          ("secret driver \"%s\" is not supported by meshd, which stores secrets itself: omit"
                  + " the driver and provide the secret's content")
              .formatted(driver));
    }
    return RequestFields.readAndLog(exchange, Secrets.Spec.class);
  }

  private static Map<String, String> labels(Secrets.Spec spec) {
    return Objects.requireNonNullElse(spec.labels(), Map.of());
  }

  private byte[] content(Secrets.Spec spec) {
    byte[] content = decoded(spec);
    if (content.length == 0 || content.length >= kind.limit()) {
      throw refused(
          "%s data must be larger than 0 and less than %d bytes"
              .formatted(kind.noun(), kind.limit()));
    }
    return content;
  }

  private static byte[] decoded(Secrets.Spec spec) {
    try {
      // As in Go, lines may be broken: base64(1) breaks them.
      String data = Objects.requireNonNullElse(spec.data(), "").replaceAll("[\\r\\n]", "");
      return Base64.getDecoder().decode(data);
    } catch (IllegalArgumentException _) {
      throw new ApiException(400, JsonBody.INVALID + "Data: must be base64");
    }
  }

  private static ApiException refused(String message) {
    return ClusterAccess.refused(Outcome.Reason.INVALID_ARGUMENT, message);
  }

  private static @Nullable String template(Secrets.@Nullable Driver driver) {
    String name = driver == null ? null : driver.name();
    if (name == null || name.isEmpty()) {
      return null;
    }
    if (!name.equals(GOLANG)) {
      throw new ApiException(400, "unrecognized template type: " + name);
    }
    return name;
  }

  private void update(Exchange exchange, Proposer proposer) {
    long version = ClusterAccess.version(exchange, kind.noun());
    Secrets.Spec spec = read(exchange);
    update(
        exchange,
        proposer,
        spec,
        Lookup.payload(proposer.state(), kind, exchange.param("id")),
        version);
  }

  /** Updates the newest version of the object that the body names. */
  void updateByName(Exchange exchange, Proposer proposer) {
    Secrets.Spec spec = read(exchange);
    PayloadRecord payload = Lookup.payload(proposer.state(), kind, String.valueOf(spec.name()));
    update(exchange, proposer, spec, payload, payload.version());
  }

  private void update(
      Exchange exchange,
      Proposer proposer,
      Secrets.Spec spec,
      PayloadRecord payload,
      long version) {
    ClusterState state = proposer.state();
    boolean sameContent =
        spec.data() == null
            || MessageDigest.isEqual(decoded(spec), state.payloads().content(payload));
    if (!payload.name().equals(spec.name())) {
      throw refused(ONLY_LABELS);
    }
    if (spec.data() != null
        && LabelKeys.isReplaceable(labels(spec))
        && !(sameContent && Objects.equals(payload.template(), template(spec.templating())))) {

      var _ = store(spec, version, proposer);
    } else if (sameContent) {
      ClusterAccess.propose(
          proposer,
          new Command.UpdatePayload(cluster.now(), kind, payload.id(), version, labels(spec)));
    } else {
      throw refused(
          "%s; to change its content, give the %s the label %s=true"
              .formatted(ONLY_LABELS, kind.noun(), LabelKeys.REPLACEABLE));
    }
    exchange.respond(200, null);
  }

  private void remove(Exchange exchange, Proposer proposer) {
    PayloadRecord payload = Lookup.payload(proposer.state(), kind, exchange.param("id"));
    if (payload.holdsName()) {
      refuseIfSupersededInUse(payload.name(), proposer.state());
    }
    ClusterAccess.propose(proposer, new Command.RemovePayload(cluster.now(), kind, payload.id()));
    exchange.respond(204, null);
  }

  /** After the removal no list would show the name, but new tasks would get its old content. */
  private void refuseIfSupersededInUse(String name, ClusterState state) {
    List<String> users =
        SupersededUse.in(state).stream()
            .filter(use -> use.payload().kind() == kind && use.payload().name().equals(name))
            .map(use -> use.service().name())
            .distinct()
            .toList();
    if (!users.isEmpty()) {
      throw refused(
          "a superseded version of %s '%s' is in use by the following %s: %s"
              .formatted(
                  kind.noun(),
                  name,
                  users.size() == 1 ? "service" : "services",
                  String.join(", ", users)));
    }
  }
}
