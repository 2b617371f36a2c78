package io.meshd.cli.service;

import io.meshd.api.HostAndPort;
import io.meshd.api.Services.PortConfig;
import io.meshd.cli.grammar.PublishSpec;
import io.meshd.cli.grammar.UsageFailure;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** Edits the published ports of a service as {@code service update} does. */
final class ServicePorts {
  private ServicePorts() {}

  /**
   * Parses the port of {@code service publish} and {@code service unpublish}.
   *
   * @param usage of that command
   */
  static List<PortConfig> parse(String text, String command, String usage) {
    try {
      return PublishSpec.parse(text).ports();
    } catch (IllegalArgumentException e) {
      throw UsageFailure.flag(
          "invalid port \"%s\": %s".formatted(text, e.getMessage()),
          command,
          command + " " + usage);
    }
  }

  static void edit(SpecTree spec, List<PortConfig> remove, List<PortConfig> add) {
    List<PortConfig> current = SpecTree.read(spec.endpoint(), "Ports", PortConfig[].class);
    SpecTree.put(spec.endpoint(), "Ports", edit(current, remove, add));
  }

  /**
   * Removes ports that have the target, protocol and mode of one in {@code remove}. A port in
   * {@code add} replaces an equal one, and keeps its allow-list and floating addresses unless it
   * has its own.
   */
  private static List<PortConfig> edit(
      List<PortConfig> current, List<PortConfig> remove, List<PortConfig> add) {
    Map<String, PortConfig> byText = new LinkedHashMap<>();
    current.forEach(port -> byText.putIfAbsent(text(port) + port.floatingIps(), port));
    List<PortConfig> result = new ArrayList<>();
    for (PortConfig port : byText.values()) {
      if (remove.stream().noneMatch(removed -> sameTarget(port, removed))) {
        result.add(port);
      }
    }
    Set<String> added = add.stream().map(ServicePorts::text).collect(Collectors.toSet());
    List<PortConfig> kept = List.copyOf(result);
    result.removeIf(port -> added.contains(text(port)));
    add.stream()
        .filter(port -> added.remove(text(port)))
        .map(port -> inheriting(port, kept))
        .forEach(result::add);
    result.sort(Comparator.comparing(ServicePorts::text));
    return result;
  }

  private static PortConfig inheriting(PortConfig port, List<PortConfig> old) {
    PortConfig same =
        old.stream().filter(one -> text(one).equals(text(port))).findFirst().orElse(port);
    return port.with(
        port.clientAddress(),
        port.allow() == null ? same.allow() : port.allow(),
        port.floatingIps() == null ? same.floatingIps() : port.floatingIps());
  }

  static boolean sameTarget(PortConfig left, PortConfig right) {
    return left.targetPort() == right.targetPort()
        && protocol(left).equals(protocol(right))
        && mode(left).equals(mode(right));
  }

  static int published(PortConfig port) {
    return Objects.requireNonNullElse(port.publishedPort(), 0);
  }

  /** Returns the addresses on which the port answers, or a star for all. */
  static List<String> addresses(PortConfig port) {
    return port.floatingIps() == null || port.floatingIps().isEmpty()
        ? List.of(Objects.requireNonNullElse(port.hostIp(), "*"))
        : port.floatingIps().stream().map(HostAndPort::bracketed).toList();
  }

  static String protocol(PortConfig port) {
    return Objects.requireNonNullElse(port.protocol(), "tcp");
  }

  static String mode(PortConfig port) {
    return Objects.requireNonNullElse(port.publishMode(), "ingress");
  }

  private static String text(PortConfig port) {
    String text =
        "%d:%d/%s/%s".formatted(published(port), port.targetPort(), protocol(port), mode(port));
    return port.hostIp() == null ? text : text + "/" + port.hostIp();
  }
}
