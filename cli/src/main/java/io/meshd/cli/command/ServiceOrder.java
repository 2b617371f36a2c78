package io.meshd.cli.command;

import io.meshd.api.Services;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.WaitFor;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The order of deployed services, by {@code depends_on} and {@link WaitFor}. Deploys of single
 * services can leave a cycle, of which one dependency is ignored.
 */
public final class ServiceOrder {
  private final Map<String, Services.ServiceSpec> specs =
      new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

  /** What each service needs, also through others. Each comes after those that it needs. */
  private final Map<String, Set<String>> needs = new LinkedHashMap<>();

  /** The jobs of a stack file, by the services that wait for them. Their labels leave jobs out. */
  private final Map<String, List<String>> awaitedJobs = new TreeMap<>();

  public ServiceOrder(Collection<Services.ServiceSpec> services) {
    services.forEach(spec -> specs.put(spec.name(), spec));
    for (Services.ServiceSpec job : services) {
      ComposeLabels.names(job, ComposeLabels.AWAITED)
          .forEach(
              name -> awaitedJobs.computeIfAbsent(name, _ -> new ArrayList<>()).add(job.name()));
    }
    services.forEach(spec -> add(spec, new TreeSet<>()));
  }

  private void add(Services.ServiceSpec spec, Set<String> visited) {
    if (needs.containsKey(spec.name()) || !visited.add(spec.name())) {
      return;
    }
    Set<String> all = new TreeSet<>();
    for (String name : direct(spec.name())) {
      add(specs.getOrDefault(name, spec), visited);
      if (needs.containsKey(name)) {
        all.add(name);
        all.addAll(needs(name));
      }
    }
    needs.put(spec.name(), all);
  }

  public Services.ServiceSpec spec(String service) {
    return Objects.requireNonNull(specs.get(service));
  }

  /** The existing services that the labels of this one name. */
  public List<String> direct(String service) {
    return Stream.ofNullable(specs.get(service))
        .flatMap(
            spec ->
                Stream.concat(
                    ComposeLabels.names(spec, ComposeLabels.DEPENDS_ON).stream(),
                    Stream.concat(
                        WaitFor.of(spec).stream(),
                        awaitedJobs.getOrDefault(spec.name(), List.of()).stream())))
        .flatMap(name -> Stream.ofNullable(specs.get(name)))
        .map(Services.ServiceSpec::name)
        .toList();
  }

  /** The services that this one needs, also through others. */
  public Set<String> needs(String service) {
    return needs.getOrDefault(service, Set.of());
  }

  /** Groups these services, so that each is in an earlier group than those that it needs. */
  public List<List<String>> dependentsFirst(Collection<String> services) {
    List<List<String>> groups = new ArrayList<>();
    List<String> left = new ArrayList<>(services);
    while (!left.isEmpty()) {
      Set<String> needed = new TreeSet<>();
      left.forEach(name -> needed.addAll(needs(name)));
      groups.add(left.stream().filter(name -> !needed.contains(name)).toList());
      left.retainAll(needed);
    }
    return groups;
  }
}
