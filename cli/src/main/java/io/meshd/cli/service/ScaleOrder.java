package io.meshd.cli.service;

import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.cli.command.ServiceOrder;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Orders the arguments of {@code service scale} that stop or start a service, as {@code stack stop}
 * and {@code stack start} would. Other changes of a replica count wait for nothing.
 */
final class ScaleOrder {
  private final List<String> arguments;
  private final List<Services.Service> services;
  private final ServiceOrder order;

  /** {@code waits}: whether the command may wait between two groups. */
  ScaleOrder(ApiClient api, List<String> arguments, boolean waits) {
    this.arguments = arguments;
    services =
        waits && arguments.size() > 1
            ? api.list(Paths.SERVICES, List.of(), Services.Service[].class)
            : List.of();
    order = new ServiceOrder(services.stream().map(Services.Service::spec).toList());
  }

  static String reference(String argument) {
    return argument.substring(0, argument.indexOf('='));
  }

  /** The arguments in groups, each of which must converge before the next one is sent. */
  List<List<String>> groups() {
    List<List<String>> stops = order.dependentsFirst(names(ScaleOrder::stops));
    List<List<String>> starts = order.dependentsFirst(names(this::starts)).reversed();
    List<List<String>> groups = new ArrayList<>();
    for (String argument : arguments) {
      List<List<String>> own = stops(argument) ? stops : starts;
      int index =
          own.stream()
              .filter(group -> group.contains(name(reference(argument))))
              .findFirst()
              .map(own::indexOf)
              .orElse(0);
      while (groups.size() <= index) {
        groups.add(new ArrayList<>());
      }
      groups.get(index).add(argument);
    }
    return groups;
  }

  /** Refuses to stop a service that one of the {@code failed} ones may still use. */
  void requireNoUser(String argument, List<String> failed) {
    for (String other : failed) {
      if (stops(argument) && order.needs(name(other)).contains(name(reference(argument)))) {
        throw new Failure("not stopped, because %s may still need it".formatted(other));
      }
    }
  }

  private List<String> names(Predicate<String> which) {
    return arguments.stream().filter(which).map(one -> name(reference(one))).toList();
  }

  private static boolean stops(String argument) {
    return argument.matches("[^=]+=0+");
  }

  private boolean starts(String argument) {
    return !stops(argument)
        && find(reference(argument))
            .map(Services.ServiceSpec::mode)
            .map(Services.ServiceMode::replicated)
            .map(Services.Replicated::replicas)
            .equals(Optional.of(0L));
  }

  private String name(String reference) {
    return find(reference).map(Services.ServiceSpec::name).orElse(reference);
  }

  private Optional<Services.ServiceSpec> find(String reference) {
    return services.stream()
        .filter(one -> one.spec().name().equals(reference))
        .findFirst()
        .or(() -> services.stream().filter(one -> one.id().startsWith(reference)).findFirst())
        .map(Services.Service::spec);
  }
}
