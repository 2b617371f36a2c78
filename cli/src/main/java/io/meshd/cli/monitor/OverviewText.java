package io.meshd.cli.monitor;

import io.meshd.api.Availability;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Overviews.Edge;
import io.meshd.api.Overviews.Event;
import io.meshd.api.Overviews.Load;
import io.meshd.api.Overviews.Node;
import io.meshd.api.Overviews.Overview;
import io.meshd.api.Overviews.Port;
import io.meshd.api.Overviews.Service;
import io.meshd.cli.doctor.CheckupText;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.format.TabWriter;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** Formats an overview of the cluster. Rates are the difference to the overview before. */
final class OverviewText {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss").withZone(ZoneId.systemDefault());
  private static final int MAX_EVENTS = 10;

  private final Overview now;
  private final Map<String, Node> nodesBefore = new HashMap<>();
  private final Map<String, Load> portsBefore = new HashMap<>();
  private final double seconds;

  OverviewText(Overview before, Overview now) {
    this.now = now;
    seconds = Math.max(1, now.unixMillis() - before.unixMillis()) / 1000.0;
    before.nodes().forEach(node -> nodesBefore.put(node.id(), node));
    before
        .services()
        .forEach(
            service ->
                service
                    .ports()
                    .forEach(port -> portsBefore.put(service.id() + port.port(), port.load())));
  }

  /** The same under a first line that says why there is no newer overview. */
  List<String> linesAfter(String failure, long millis) {
    List<String> lines = body();
    lines.addFirst(old(failure, millis));
    return lines;
  }

  List<String> lines() {
    return now.staleMillis() == null ? body() : linesAfter(now.node() + " has no leader", 0);
  }

  /** The age comes first, because a narrow terminal cuts the line. */
  private String old(String reason, long millis) {
    long age = (millis + Objects.requireNonNullElse(now.staleMillis(), 0L)) / 1000;
    return "OUT OF DATE by %s: %s".formatted(age < 120 ? age + " s" : age / 60 + " min", reason);
  }

  private List<String> body() {
    List<String> lines = new ArrayList<>();
    lines.add(
        "%s  %s up, %s, reported by %s"
            .formatted(
                TIME.format(Instant.ofEpochMilli(now.unixMillis())),
                now.nodes().stream().filter(node -> node.state().equals("ready")).count()
                    + " of "
                    + HumanText.counted(now.nodes().size(), "node"),
                HumanText.counted(now.services().size(), "service"),
                now.node()));
    lines.addAll(findings(true));
    lines.add("");
    lines.addAll(
        table(
            "NODE\tSTATE\tROLE\tTASKS\tFROM TASKS\tTO TASKS\tDROPS/S\tDROPPED MOST\tROUND TRIP\tLOST",
            now.nodes().stream()
                .sorted(Comparator.comparing(Node::hostname, HumanText::natural))
                .map(this::node)));
    lines.add("");
    lines.addAll(
        table(
            "SERVICE\tREPLICAS\tPORT\tOPEN\tNEW/S\tFAILED/S\tIN\tOUT",
            now.services().stream()
                .sorted(Comparator.comparing(Service::name, HumanText::natural))
                .flatMap(this::service)));
    lines.addAll(findings(false));
    lines.add("");
    lines.addAll(
        table(
            "TIME\tEVENT\tNAME\tNODE\tWHAT",
            now.events().stream().limit(MAX_EVENTS).map(OverviewText::event)));
    return lines;
  }

  /** The errors and warnings, or the notes, as doctor shows them. */
  private List<String> findings(boolean faulty) {
    List<Finding> findings =
        now.findings().stream().filter(finding -> finding.result().faulty() == faulty).toList();
    return findings.isEmpty() ? List.of() : ("\n" + CheckupText.table(findings)).lines().toList();
  }

  private static List<String> table(String heading, Stream<String> rows) {
    return TabWriter.align(Stream.concat(Stream.of(heading), rows).toList()).lines().toList();
  }

  private String node(Node node) {
    String state = node.state();
    if (!Availability.ACTIVE.matches(node.availability())) {
      state += ", " + node.availability();
    } else if (node.silent() != null && state.equals("ready")) {
      state += ", silent";
    }
    Map<String, Double> drops = new HashMap<>();
    node.counters()
        .forEach(
            (name, _) -> {
              double rate = rate(node, name);
              if (name.startsWith("dropped.") && rate > 0) {
                drops.put(name, rate);
              }
            });
    String most =
        drops.entrySet().stream()
            .max(Map.Entry.comparingByValue())
            .map(entry -> entry.getKey().substring("dropped.".length()))
            .orElse("");
    return String.join(
        "\t",
        node.hostname(),
        state,
        node.leader() ? "leader" : node.role(),
        String.valueOf(node.tasks()),
        bits(rate(node, "tap.rx_bytes")),
        bits(rate(node, "tap.tx_bytes")),
        number(drops.values().stream().mapToDouble(Double::doubleValue).sum()),
        most,
        roundTrip(node),
        lost(node));
  }

  private double rate(Node node, String counter) {
    Node before = nodesBefore.getOrDefault(node.id(), node);
    long now = node.counters().getOrDefault(counter, 0L);
    // A counter is absent until its first drop, and smaller after a restart of the node.
    return Math.max(0, now - before.counters().getOrDefault(counter, 0L)) / seconds;
  }

  /** Returns the longest round trip to another node. */
  private String roundTrip(Node node) {
    return now.edges().stream()
        .filter(edge -> edge.a().equals(node.id()) || edge.b().equals(node.id()))
        .map(Edge::roundTripMicros)
        .filter(micros -> micros != null)
        .max(Comparator.naturalOrder())
        .map(micros -> String.format(Locale.ROOT, "%.1f ms", micros / 1000.0))
        .orElse("");
  }

  /** Returns the worst loss to another node: the share of the last minute's VXLAN probes. */
  private String lost(Node node) {
    double most = 0;
    String other = "";
    for (Edge edge : now.edges()) {
      boolean first = edge.a().equals(node.id());
      Double loss = edge.loss();
      if ((first || edge.b().equals(node.id())) && loss != null && loss > most) {
        most = loss;
        other = first ? edge.b() : edge.a();
      }
    }
    return most == 0 ? "" : "%d %% to %s".formatted((long) Math.ceil(most * 100), hostname(other));
  }

  private String hostname(String id) {
    return now.nodes().stream()
        .filter(node -> node.id().equals(id))
        .map(Node::hostname)
        .findFirst()
        .orElse(id);
  }

  /** Returns a line for each port of the service, or one line without a port. */
  private Stream<String> service(Service service) {
    String replicas = service.running() + "/" + service.wanted();
    if (service.ports().isEmpty()) {
      return Stream.of(String.join("\t", service.name(), replicas, "", "", "", "", "", ""));
    }
    List<String> lines = new ArrayList<>();
    for (Port port : service.ports()) {
      boolean first = lines.isEmpty();
      boolean counted = port.mode().equals("ingress");
      Load before = portsBefore.getOrDefault(service.id() + port.port(), port.load());
      lines.add(
          String.join(
              "\t",
              first ? service.name() : "",
              first ? replicas : "",
              port.port() + (counted ? "" : " (host)"),
              counted ? String.valueOf(port.load().open()) : "",
              counted ? number(rate(before, port.load(), Load::begun)) : "",
              counted ? number(rate(before, port.load(), Load::failed)) : "",
              counted ? bits(rate(before, port.load(), Load::received)) : "",
              counted ? bits(rate(before, port.load(), Load::sent)) : ""));
    }
    return lines.stream();
  }

  private double rate(Load before, Load after, ToLongFunction<Load> part) {
    return Math.max(0, part.applyAsLong(after) - part.applyAsLong(before)) / seconds;
  }

  private static String number(double rate) {
    return rate == 0 || rate >= 10
        ? String.valueOf(Math.round(rate))
        : String.format(Locale.ROOT, "%.1f", rate);
  }

  /** Formats bytes per second as bits per second. */
  private static String bits(double bytes) {
    double value = bytes * 8;
    String[] units = {"bit/s", "kbit/s", "Mbit/s", "Gbit/s"};
    int unit = 0;
    while (value >= 1000 && unit < units.length - 1) {
      value /= 1000;
      unit++;
    }
    return number(value) + " " + units[unit];
  }

  private static String event(Event event) {
    return String.join(
        "\t",
        TIME.format(HumanText.instant(event.time())),
        event.type() + " " + event.action(),
        event.name(),
        event.node() == null ? "" : event.node(),
        event.text().replace('\n', ' '));
  }
}
