package io.meshd.cli.stack.file;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.LabelKeys;
import io.meshd.api.settings.WaitFor;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ClientRequest;
import io.meshd.cli.stack.plan.StartCondition;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The order of a stack file's services. A label {@link WaitFor} that names a job of the file means
 * this deploy's run of it, which the leader cannot know. So meshctl holds such a service back, and
 * also those that wait for it, and takes the job out of the label.
 */
final class AwaitedJobs {
  private static final StartCondition READY = new StartCondition(true, false);

  /** By their names in lower case, as in the label. */
  private final Map<String, ClientRequest> services = new TreeMap<>();

  private final Map<String, Map<String, StartCondition>> dependencies = new LinkedHashMap<>();

  /** Edits the labels in the requests. */
  AwaitedJobs(Collection<ClientRequest> requests, String stack) {
    requests.forEach(request -> services.put(request.name().toLowerCase(Locale.ROOT), request));
    services.values().forEach(request -> add(request, List.of()));
    Set<String> jobs = new HashSet<>(services.keySet());
    jobs.removeIf(name -> !isJob(Objects.requireNonNull(services.get(name))));
    for (ClientRequest job : services.values()) {
      List<String> waiting =
          services.values().stream()
              .filter(request -> isJob(job) && awaited(request).contains(job))
              .map(ClientRequest::name)
              .toList();
      ComposeLabels.add(job.body(), labels -> labels.awaited = waiting);
    }
    requests.stream()
        .filter(request -> awaited(request).stream().anyMatch(AwaitedJobs::isJob))
        .forEach(request -> removeFromLabel(request.body().withObject("/Labels"), stack, jobs));
  }

  /** See {@link io.meshd.cli.stack.plan.DeployPlan#dependencies}. */
  Map<String, Map<String, StartCondition>> dependencies() {
    return dependencies;
  }

  /** The awaited services that the file lacks, each with one that waits for it. */
  Map<String, String> outside() {
    Map<String, String> outside = new TreeMap<>();
    for (ClientRequest service : services.values()) {
      names(service).stream()
          .filter(name -> !services.containsKey(name))
          .forEach(name -> outside.put(name, service.name()));
    }
    return outside;
  }

  static boolean isJob(ClientRequest service) {
    JsonNode mode = service.body().path("Mode");
    return mode.hasNonNull("ReplicatedJob") || mode.hasNonNull("GlobalJob");
  }

  /** Adds a service after those that it waits for. {@code path}: the services that wait for it. */
  private void add(ClientRequest service, List<ClientRequest> path) {
    if (dependencies.containsKey(service.name())) {
      return;
    }
    if (path.contains(service)) {
      List<ClientRequest> circle = path.subList(path.indexOf(service), path.size());
      if (circle.stream().anyMatch(AwaitedJobs::isJob)) {
        throw new Failure(
            "the stack cannot be deployed, because %s makes these wait for each other: %s"
                .formatted(
                    WaitFor.KEY,
                    String.join(", ", circle.stream().map(ClientRequest::name).toList())));
      }
      return; // the leader reports it
    }
    List<ClientRequest> longer = Stream.concat(path.stream(), Stream.of(service)).toList();
    Map<String, StartCondition> targets = new TreeMap<>();
    for (ClientRequest target : awaited(service)) {
      add(target, longer);
      if (isJob(target) || !dependencies.getOrDefault(target.name(), Map.of()).isEmpty()) {
        targets.put(target.name(), READY);
      }
    }
    dependencies.put(service.name(), targets);
  }

  private List<ClientRequest> awaited(ClientRequest service) {
    return names(service).stream().flatMap(name -> Stream.ofNullable(services.get(name))).toList();
  }

  private static List<String> names(ClientRequest service) {
    Map<String, String> labels = new HashMap<>();
    service.body().path("Labels").forEachEntry((key, value) -> labels.put(key, value.asText()));
    return WaitFor.of(labels);
  }

  private static void removeFromLabel(ObjectNode labels, String stack, Set<String> jobs) {
    for (String key :
        labels
            .propertyStream()
            .map(Map.Entry::getKey)
            .filter(key -> LabelKeys.is(key, WaitFor.KEY))
            .toList()) {
      String rest = WaitFor.without(labels.path(key).asText(), stack, jobs);
      var _ = rest.isEmpty() ? labels.remove(key) : labels.put(key, rest);
    }
  }
}
