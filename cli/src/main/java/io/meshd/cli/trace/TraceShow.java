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
      "Show what becomes of a packet, node by node, and why",
      "",
      "SOURCE is a task, an endpoint or a container by name or ID, an address, a node,"
          + " or client for somebody outside. DESTINATION is a name, an address or, for a client,"
          + " a node; with :PORT the first packet of a TCP connection is followed, with :PORT/udp a"
          + " datagram, without a port a ping. No packet is sent. The exit code is 1 where the way"
          + " ends.",
      "",
      "With --live, real packets between the two are shown instead, as they pass the nodes, in both"
          + " directions; without a port all of them. That ends after --count packets, after"
          + " --timeout, or with Ctrl-C."
    })
public final class TraceShow extends CliCommand {
  @Mixin InspectFlags flags = new InspectFlags();

  @Option(names = "--live", description = "Show real packets of the two as they pass")
  boolean live;

  @Option(
      names = {"-n", "--count"},
      paramLabel = "int",
      description = "With --live, end after this many packets (default 20)")
  int count = 20;

  @Option(
      names = "--timeout",
      paramLabel = "duration",
      description = "With --live, end after this time, 10m at most (default 30s)")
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
