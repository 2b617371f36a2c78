package io.meshd.cli.traffic;

import io.meshd.api.Paths;
import io.meshd.api.Traffic;
import io.meshd.api.Traffic.Drop;
import io.meshd.api.Traffic.Flow;
import io.meshd.api.Traffic.Headers;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.TableFlags;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.format.Listing;
import io.meshd.cli.format.Row;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.http.ApiClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    description = {
      "List connections to services, or dropped frames",
      "",
      "Lists flows to virtual IPs, and TCP connections and UDP sessions through published"
          + " ports. NODE is the node that selected the backend, and ASKED is the address that"
          + " the client connected to. With --dropped, lists the most recently dropped frames"
          + " instead, with the same reason names as meshctl counters. Clients that a policy or an"
          + " allow-list denied come first, with one line for each client and port. For each other"
          + " reason, the last 16 frames are kept and at most 16 are recorded per second; FRAMES"
          + " also counts the drops that are not listed."
    })
public final class FlowsShow extends CliCommand {
  private static final Listing FLOWS =
      new Listing(
          "{{.Node}}\t{{.Service}}\t{{.Client}}\t{{.Asked}}\t{{.Backend}}\t{{.State}}\t{{.Age}}"
              + "\t{{.Idle}}",
          "Node, Service, Client, Asked, Backend, State, Age, Idle");

  private static final Listing DROPS =
      new Listing(
          "{{.Time}}\t{{.Node}}\t{{.Reason}}\t{{.Network}}\t{{.From}}\t{{.To}}\t{{.Packet}}"
              + "\t{{.Frames}}",
          "Time, Node, Reason, Network, From, To, Packet, Frames");

  @Option(
      names = "--all",
      description = "With --dropped, also show the announcements that every interface sends")
  boolean all;

  @Option(names = "--dropped", description = "Show recently dropped frames")
  boolean dropped;

  @Option(
      names = "--follow",
      description = "Stream new and closed flows, or new drops, until Ctrl-C")
  boolean follow;

  @Mixin TableFlags table = new TableFlags();

  @Option(names = "--local", description = "Query only this node (works without a manager)")
  boolean local;

  @Option(names = "--no-trunc", description = "Do not truncate output")
  boolean noTrunc;

  @Option(
      names = "--service",
      paramLabel = "string",
      description = "Only show flows or drops of this service")
  @Nullable String service;

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    if (dropped) {
      show(
          local ? Paths.LOCAL_DROPS : Paths.DROPS,
          Drop.class,
          DROPS,
          Comparator.comparing(Traffic::isDenial).reversed().thenComparingLong(Drop::unixMicros),
          drop -> isOfService(drop) && (all || !isRoutine(drop)) ? row(drop) : null);
    } else {
      show(
          local ? Paths.LOCAL_FLOWS : Paths.FLOWS,
          Flow.class,
          FLOWS,
          Comparator.comparing(Flow::node, HumanText::natural)
              .thenComparing(Flow::service, HumanText::natural)
              .thenComparing(Flow::ageMillis, Comparator.reverseOrder()),
          this::row);
    }
    return 0;
  }

  private <T> void show(
      String path,
      Class<T> type,
      Listing listing,
      Comparator<T> order,
      Function<T, @Nullable Row> rows) {
    String request =
        "%s?follow=%d&service=%s"
            .formatted(
                path, follow ? 1 : 0, ApiClient.encode(Objects.requireNonNullElse(service, "")));
    if (follow) {
      Consumer<Row> lines = table.printer(out(), listing);
      JsonLines.read(
          session(),
          request,
          type,
          item -> {
            Row row = rows.apply(item);
            if (row != null) {
              lines.accept(row);
            }
            return true;
          });
      return;
    }
    List<T> items = new ArrayList<>();
    JsonLines.read(session(), request, type, items::add);
    table.print(
        out(), listing, false, items.stream().sorted(order).map(rows).filter(Objects::nonNull));
  }

  private Row row(Flow flow) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("Node", flow.node());
    fields.put("Way", flow.way());
    fields.put("Protocol", flow.protocol());
    fields.put("Service", flow.service());
    fields.put("Network", Objects.requireNonNullElse(flow.network(), ""));
    fields.put("Client", TrafficText.named(flow.client(), noTrunc));
    fields.put("Asked", TrafficText.address(flow.asked()) + "/" + flow.protocol());
    fields.put("Backend", TrafficText.named(flow.backend(), noTrunc));
    fields.put("State", flow.state());
    fields.put("Age", TrafficText.duration(flow.ageMillis()));
    fields.put("Idle", TrafficText.duration(flow.idleMillis()));
    return new Row("*flows.flowContext", fields);
  }

  private Row row(Drop drop) {
    Headers packet = drop.packet();
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("Time", TrafficText.time(drop.unixMicros()));
    fields.put("Node", drop.node());
    fields.put("Reason", drop.reason());
    fields.put("Meaning", drop.meaning());
    fields.put("Network", Objects.requireNonNullElse(drop.network(), ""));
    fields.put(
        "From",
        (TrafficText.name(sender(drop), noTrunc)
                + " "
                + (packet == null ? "" : TrafficText.address(packet.source())))
            .strip());
    fields.put(
        "To",
        packet == null
            ? Objects.requireNonNullElse(drop.toNode(), "")
            : TrafficText.named(packet.destination(), noTrunc));
    String kind = packet == null ? "" : (packet.protocol() + " " + packet.detail()).strip();
    fields.put("Packet", drop.rule() == null ? kind : kind + " (" + drop.rule() + ")");
    fields.put("Rule", Objects.requireNonNullElse(drop.rule(), ""));
    fields.put("Frames", String.valueOf(drop.count()));
    return new Row("*flows.dropContext", fields);
  }

  /** Only a denied frame's source address has been verified; others name their port or node. */
  private static @Nullable String sender(Drop drop) {
    Headers packet = drop.packet();
    String client = packet != null && Traffic.isDenial(drop) ? packet.source().name() : null;
    return client == null ? drop.from() : client;
  }

  /** Whether it is a message that healthy interfaces send, and that an overlay does not need. */
  private static boolean isRoutine(Drop drop) {
    Headers packet = drop.packet();
    return switch (drop.reason()) {
      case "unsolicited_arp", "unsolicited_nd", "router_discovery", "multicast_listener" -> true;
      case "no_ipv6", "unassigned_port" ->
          packet != null
              && (packet.destination().address().startsWith("ff02:")
                  || packet.destination().equals(packet.source()));
      default -> false;
    };
  }

  private boolean isOfService(Drop drop) {
    if (service == null) {
      return true;
    }
    Headers packet = drop.packet();
    return isOfService(drop.from())
        || (packet != null
            && (isOfService(packet.source().name()) || isOfService(packet.destination().name())));
  }

  private boolean isOfService(@Nullable String name) {
    return name != null && (name.equals(service) || name.startsWith(service + "."));
  }
}
