package io.meshd.cli.service;

import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** Chooses the service for a command whose user names none: the only one there is. */
final class DefaultService {
  private DefaultService() {}

  /**
   * @param arguments of the command, with the service, if named, at index 1
   */
  static String of(ApiClient api, List<String> arguments) {
    if (arguments.size() > 1) {
      return arguments.get(1);
    }
    List<Services.Service> all = Arrays.asList(api.get(Paths.SERVICES, Services.Service[].class));
    if (all.isEmpty()) {
      throw new Failure("no services found: create one with 'meshctl service create'");
    }
    if (all.size() > 1) {
      String names =
          all.stream().map(s -> s.spec().name()).sorted().collect(Collectors.joining(", "));
      throw new Failure("multiple services found, specify one of: " + names);
    }
    return all.getFirst().spec().name();
  }
}
