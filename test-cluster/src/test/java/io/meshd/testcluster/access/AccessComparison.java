package io.meshd.testcluster.access;

import io.meshd.api.Access;
import io.meshd.api.Access.Admission;
import io.meshd.api.Access.Kind;
import io.meshd.api.Access.Way;
import io.meshd.api.Json;
import io.meshd.testcluster.access.Attempt.ViaBridge;
import io.meshd.testcluster.access.Attempt.ViaNetwork;
import io.meshd.testcluster.access.Attempt.ViaPort;
import io.meshd.testcluster.access.Party.Replica;
import io.meshd.testcluster.access.StackPlan.Overlay;
import io.meshd.testcluster.access.StackPlan.Published;
import io.meshd.testcluster.harness.Cluster;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Reads {@code meshctl service access} as a user would, and compares it with the model. */
record AccessComparison(ReferenceModel model, Differences differences) {
  void compare(Cluster cluster, List<Attempt> attempts) throws IOException {
    String json = cluster.meshctl(List.of("service", "access", "--format", "json"));
    Access.Report report = Json.MAPPER.readValue(json, Access.Report.class);
    compareEgress(Objects.requireNonNullElse(report.egress(), List.of()));
    List<Way> ways = report.ways();
    for (Attempt attempt : attempts) {
      if (model.hasPath(attempt) && !(attempt.via() instanceof Attempt.ViaEgress)) {
        List<Way> lines = ways.stream().filter(way -> describes(way, attempt)).toList();
        differences.expect("access has lines", 1, lines.size(), attempt);
        lines.forEach(way -> compareLine(way, attempt));
      }
    }
    for (Way way : ways) {
      if (attempts.stream().noneMatch(attempt -> describes(way, attempt))) {
        differences.add("access shows a way that the stack does not have", way);
      }
    }
  }

  private void compareEgress(List<Access.Outbound> shown) {
    Set<Access.Outbound> expected = new HashSet<>();
    model
        .rules()
        .allowTo()
        .forEach(
            (service, items) -> {
              Stream<String> dns =
                  Stream.ofNullable(service.resolver())
                      .map(resolver -> resolver.fixedAddress().orElseThrow())
                      .flatMap(address -> Stream.of(address + ":53", address + ":53/udp"));
              expected.add(
                  new Access.Outbound(
                      service.fullName(),
                      Stream.concat(items.stream().map(StackRules.Item::text), dns)
                          .distinct()
                          .toList(),
                      model.rules().audited().contains(service),
                      List.of()));
            });
    differences.expect("access shows allow-to", expected, Set.copyOf(shown), "the stack");
  }

  private static boolean describes(Way way, Attempt attempt) {
    Access.Port port = way.port();
    return way.service().equals(attempt.server().fullName())
        && switch (attempt.via()) {
          case ViaBridge _, Attempt.ViaEgress _ -> false;
          case ViaNetwork on ->
              way.kind() == Kind.OVERLAY && way.networks().contains(on.network().fullName());
          case ViaPort at ->
              port != null
                  && way.kind() == kind(at.port())
                  && port.published() == attempt.port()
                  && port.protocol().equals(attempt.protocol())
                  && (port.address() == null || attempt.address().equals(port.address()));
        };
  }

  private static Kind kind(Published port) {
    return port.hostMode() ? Kind.HOST : port.floating().isEmpty() ? Kind.INGRESS : Kind.FLOATING;
  }

  private void compareLine(Way way, Attempt attempt) {
    boolean admitted = way.admitted().stream().anyMatch(one -> admits(one, attempt));
    differences.expect("access admits", model.isAdmitted(attempt), admitted, attempt);
    Optional<Overlay> carrier = model.carrier(attempt);
    differences.expect(
        "access says encrypted",
        carrier.map(Overlay::encrypted),
        Optional.ofNullable(way.encrypted()),
        attempt);
    differences.expect(
        "access names networks",
        carrier.map(Overlay::fullName).stream().toList(),
        way.networks(),
        attempt);
    String seen = "client";
    if (attempt.via() instanceof ViaPort at && !at.port().hostMode() && !at.port().preserves()) {
      seen = at.port().usesOverlay() ? "overlay" : "node";
    }
    differences.expect("access says the task sees", seen, way.clientAddress(), attempt);
    if (attempt.ipv6()) {
      String other = model.seen(attempt).equals(ReferenceModel.STAND_INS) ? "stand-in" : null;
      differences.expect(
          "access says of IPv6 clients",
          Optional.ofNullable(ReferenceModel.usesDockerProxy(attempt) ? "bridge" : other),
          Optional.ofNullable(way.ipv6Clients()),
          attempt);
    }
    if (model.bypassesPolicy(attempt)) {
      differences.expect("access flags the policy", true, flags(way, "policy"), attempt);
    }
    if (attempt.via() instanceof ViaPort && carrier.isPresent()) {
      boolean undone =
          attempt.server().publishNetwork() == null
              && !model.isEncrypted(attempt)
              && attempt.server().networks().stream().anyMatch(Overlay::encrypted);
      differences.expect("access flags encryption", undone, flags(way, "encryption"), attempt);
    }
  }

  private static boolean flags(Way way, String undone) {
    return way.flags().stream().anyMatch(flag -> flag.undoes().equals(undone));
  }

  private static boolean admits(Admission admission, Attempt attempt) {
    return List.of("any", attempt.protocol()).contains(admission.protocol())
        && admission.firstPort() <= attempt.targetPort()
        && attempt.targetPort() <= admission.lastPort()
        && (admission.client().equals(Access.EVERYBODY) || names(admission.client(), attempt));
  }

  private static boolean names(String client, Attempt attempt) {
    return (attempt.via() instanceof ViaNetwork && attempt.client() instanceof Replica task)
        ? client.equals(task.service().fullName())
        : ReferenceModel.contains(client, ReferenceModel.source(attempt));
  }
}
