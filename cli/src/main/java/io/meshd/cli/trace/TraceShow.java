package io.meshd.cli.trace;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Paths;
import io.meshd.api.Traces;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.InspectFlags;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.GoDuration;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.traffic.LivePackets;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    description = {
      "Trace the path of a packet through the cluster",
      "",
      "Shows what each node would do with the packet, and why. No packet is sent. SOURCE is"
          + " a task, endpoint or container (name or ID), an IP address, a node, or \"client\""
          + " for an external client. DESTINATION is a name or an IP address, or a node if SOURCE"
          + " is \"client\". Add :PORT to trace the first packet of a TCP connection, or"
          + " :PORT/udp for a UDP datagram; without a port, a ping is traced. The exit code is 1"
          + " if the packet would be dropped or rejected.",
      "",
      "With --live, captures real packets between SOURCE and DESTINATION instead, in both"
          + " directions and on each node they pass. Without a port, all their traffic is"
          + " captured. The capture stops after --count packets, after --timeout, or on Ctrl-C."
    })
public final class TraceShow extends CliCommand {
  @Mixin InspectFlags flags = new InspectFlags();

  @Option(names = "--live", description = "Capture real packets between SOURCE and DESTINATION")
  boolean live;

  @Option(
      names = {"-n", "--count"},
      paramLabel = "int",
      description = "With --live, stop after this many packets (default 20)")
  int count = 20;

  @Option(
      names = "--timeout",
      paramLabel = "duration",
      description = "With --live, stop after this duration, at most 10m (default 30s)")
  GoDuration timeout = GoDuration.parse("30s");

  @Override
  public Arguments rule() {
    return Arguments.exactly(2, "[OPTIONS] SOURCE DESTINATION[:PORT[/PROTOCOL]]");
  }

  @Override
  public int run() {
    TraceTarget target = TraceTarget.parse(argument(1));
    if (live) {
      return new LivePackets(session(), flags.format())
          .show(
              argument(0),
              target.host(),
              target.port(),
              target.protocol(),
              count,
              TimeUnit.NANOSECONDS.toSeconds(timeout.nanos()));
    }
    JsonNode answer =
        api()
            .getTree(
                "%s?src=%s&dst=%s&port=%d&protocol=%s"
                    .formatted(
                        Paths.TRACE,
                        ApiClient.encode(argument(0)),
                        ApiClient.encode(target.host()),
                        target.port(),
                        target.protocol()));
    Traces.Trace trace = ApiClient.convert(answer, Traces.Trace.class);
    if (flags.hasFormat()) {
      flags.print(out(), answer);
    } else {
      out().print(TraceText.of(trace));
    }
    return trace.outcome() == Traces.Outcome.ENDS ? 1 : 0;
  }
}
