package io.meshd.daemon.observe.doctor.access;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.api.Json;
import io.meshd.api.settings.LabelKeys;
import io.meshd.api.settings.ServiceLabels;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.daemon.network.forwarding.ForeignClients;
import io.meshd.daemon.network.forwarding.PolicyCompiler;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SiteLabel;
import io.meshd.daemon.state.machine.RuleSupport;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reports access rules that are not enforced. A cluster without such rules gets no finding. */
public final class RuleFindings {
  /** The values that the state may store as no value. */
  private static final Set<String> DEFAULTS = Set.of("false", "0", "0.0.0.0", "snat");

  private RuleFindings() {}

  /** {@code leader}: its hostname. */
  public static List<Finding> of(String leader, ClusterState state) {
    Notes notes = new Notes(leader, "rules");
    for (NodeRecord node : state.nodes().values()) {
      String rule =
          RuleSupport.ignoredBy(
              node.description(), state.services().values(), state.networks().values());
      if (rule != null) {
        notes
            .on(node)
            .error(
                FindingCode.RULE_UNSUPPORTED,
                rule + ", which this node's meshd is too old to enforce",
                "upgrade meshd, then run `meshctl node update --availability active %s`"
                    .formatted(node.hostname()));
      }
    }
    ForeignClients foreign = new ForeignClients(state);
    for (ServiceRecord service : state.services().values()) {
      storedLabels(service, notes);
      misplacedLabels(service, notes);
      weights(service, state, notes);
      sites(service, state, notes.about(service));
      foreign
          .of(service)
          .forEach(
              (item, client) ->
                  notes
                      .about(service)
                      .warning(
                          FindingCode.FOREIGN_CLIENT,
                          "service %s: allow-from %s admits service %s, which is not in its stack"
                              .formatted(service.name(), item, client),
                          "attach the stack's own service to that network or remove the rule; if this is intended, write service/"
                              + item));
      String owner = "service " + service.name();
      String fix = "correct the key, and set it as a service label (deploy.labels)";
      mistyped(owner, service.spec().labels(), fix, notes.about(service));
      mistyped(
          owner, service.spec().taskTemplate().containerSpec().labels(), fix, notes.about(service));
    }
    for (NetworkRecord network : state.networks().values()) {
      String fix =
          network.ingress() || network.swarm() != null
              ? "create the network again without it"
              : "run `meshctl network update --default-policy POLICY %s`; any other label needs a new network"
                  .formatted(network.name());
      networkLabels(network, network.labels(), fix, notes);
      networkLabels(network, network.options(), fix, notes);
      mistyped("network " + network.name(), network.labels(), fix, notes.about(network));
      mistyped("network " + network.name(), network.options(), fix, notes.about(network));
    }
    return notes.findings();
  }

  /** A note only: the client may be deployed later, or be a container that runs now and then. */
  public static List<Finding> unmatched(String leader, ClusterState state) {
    Notes notes = new Notes(leader, "policy");
    PolicyCompiler.unmatched(state)
        .forEach(
            (service, rules) ->
                notes
                    .about("service", service)
                    .note(
                        FindingCode.RULE_UNMATCHED,
                        "allow-from of service %s has rules that match nothing on its networks: %s"
                            .formatted(service, String.join(", ", rules)),
                        "correct the name, or attach the client to a network of " + service));
    return notes.findings();
  }

  private static void mistyped(
      String owner, @Nullable Map<String, String> labels, String fix, Notes notes) {
    LabelKeys.wrongPrefixes(labels)
        .forEach(text -> notes.warning(FindingCode.LABEL_IGNORED, owner + ": " + text, fix));
  }

  /** Finds labels that an earlier meshd stored without reading them. */
  private static void storedLabels(ServiceRecord service, Notes notes) {
    Map<String, String> labels = service.spec().labels();
    if (labels == null || labels.keySet().stream().noneMatch(LabelKeys::isMeshds)) {
      return;
    }
    ObjectNode spec = Json.MAPPER.valueToTree(service.spec());
    ServiceLabels stored = ServiceLabels.of(spec);
    String name = service.name();
    for (String error : stored.errors().values()) {
      notes
          .about(service)
          .warning(
              FindingCode.LABEL_INVALID, "service " + name + ": " + error, "correct the label");
    }
    stored.assignments().stream()
        .filter(label -> !label.inEffect() && !isDefault(label))
        .map(ServiceLabels.Assignment::key)
        .distinct()
        .forEach(
            key ->
                notes
                    .about(service)
                    .warning(
                        FindingCode.LABEL_IGNORED,
                        "service %s: label %s has no effect until the next update"
                            .formatted(name, key),
                        "run `meshctl service update %s`".formatted(name)));
  }

  private static boolean isDefault(ServiceLabels.Assignment label) {
    return label.field().isMissingNode()
        && label.setting() != ServiceSetting.EJECT
        && DEFAULTS.contains(label.value().asText());
  }

  /** Finds container labels and driver options that an earlier meshd accepted. */
  private static void misplacedLabels(ServiceRecord service, Notes notes) {
    Map<String, String> own = Objects.requireNonNullElse(service.spec().labels(), Map.of());
    Stream.concat(
            Stream.ofNullable(service.spec().taskTemplate().containerSpec().labels()),
            ServiceSpecs.attachments(service.spec()).stream()
                .flatMap(network -> Stream.ofNullable(network.driverOpts())))
        .flatMap(labels -> labels.entrySet().stream())
        .filter(label -> LabelKeys.isMeshds(label.getKey()) && !own.entrySet().contains(label))
        .forEach(
            label ->
                notes
                    .about(service)
                    .warning(
                        FindingCode.LABEL_IGNORED,
                        "service %s: %s has no effect as a container label or driver option"
                            .formatted(service.name(), label.getKey()),
                        "set it as a service label (deploy.labels)"));
  }

  /** Finds keys and values that an earlier meshd or a Docker Swarm accepted. */
  private static void networkLabels(
      NetworkRecord network, Map<String, String> labels, String fix, Notes notes) {
    String policy =
        network.ingress() || network.swarm() != null ? "allow" : network.defaultPolicy();
    labels.forEach(
        (key, value) -> {
          if (LabelKeys.isMeshds(key)
              && !(key.equals(LabelKeys.DEFAULT_POLICY) && policy.equals(value))) {
            notes
                .about(network)
                .warning(
                    FindingCode.LABEL_IGNORED,
                    "network %s: label %s=%s has no effect".formatted(network.name(), key, value),
                    fix);
          }
        });
  }

  /** Finds weights of nodes that were removed or renamed. */
  private static void weights(ServiceRecord service, ClusterState state, Notes notes) {
    Map<String, Integer> weights = ServiceSpecs.balancing(service.spec()).weights();
    for (String name : weights == null ? Set.<String>of() : weights.keySet()) {
      if (state.nodes().values().stream()
          .noneMatch(node -> node.id().equals(name) || node.hostname().equalsIgnoreCase(name))) {
        notes
            .about(service)
            .warning(
                FindingCode.LABEL_IGNORED,
                "service %s: the weight of %s has no effect: there is no such node"
                    .formatted(service.name(), name),
                "correct or remove it in endpoint-weight");
      }
    }
  }

  /**
   * Finds the nodes whose clients get tasks at any site, although the service prefers their own.
   */
  private static void sites(ServiceRecord service, ClusterState state, Notes notes) {
    SiteLabel label = SiteLabel.of(ServiceSpecs.balancing(service.spec()));
    if (label == null) {
      return;
    }
    List<String> unlabelled = hostnames(state, node -> label.siteOf(node).isEmpty());

    String start = "service %s: endpoint-prefer-same has no effect on ".formatted(service.name());
    if (!unlabelled.isEmpty()) {
      notes.warning(
          FindingCode.LABEL_IGNORED,
          start
              + "nodes without the label %s: %s"
                  .formatted(label.name(), String.join(", ", unlabelled)),
          "add the label with `meshctl node update --label-add KEY=VALUE NODE`, or correct its name");
    }
  }

  private static List<String> hostnames(ClusterState state, Predicate<NodeRecord> which) {
    return state.nodes().values().stream()
        .filter(node -> !node.gone() && which.test(node))
        .map(NodeRecord::hostname)
        .sorted()
        .toList();
  }
}
