package io.meshd.cli.service;

import io.meshd.api.Paths;
import io.meshd.api.Stats;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.TableFlags;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.format.Listing;
import io.meshd.cli.format.Row;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.http.ApiClient;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(description = "Display a live stream of the resource usage of tasks on all nodes")
public final class ServiceStats extends CliCommand {
  private static final Listing LISTING =
      new Listing(
          "{{.ID}}\t{{.Name}}\t{{.Node}}\t{{.CPUPerc}}\t{{.MemUsage}}\t{{.MemPerc}}\t{{.NetIO}}\t{{.BlockIO}}\t{{.PIDs}}",
          "ID, Container, Name, Node, CPUPerc=CPU %, MemUsage=MEM USAGE / LIMIT, MemPerc=MEM %, NetIO=NET I/O, BlockIO=BLOCK I/O, PIDs");
  private static final String UNKNOWN = "--";
  private static final String CLEAR_SCREEN = "\u001b[H\u001b[2J";

  /** How many samples a busy node may miss before the first table is printed without it. */
  private static final int LATE_SAMPLES = 10;

  @Mixin TableFlags table = new TableFlags();

  @Option(
      names = "--no-stream",
      description = "Disable streaming stats and only pull the first result")
  boolean noStream;

  @Option(names = "--no-trunc", description = "Do not truncate output")
  boolean noTrunc;

  private Map<String, Sample> samples = Map.of();

  /** {@code cpu}: since the sample before, in percent of one CPU. */
  private record Sample(Stats.Usage usage, String cpu) {
    Sample then(Stats.Usage next) {
      long nanos = next.clockNanos() - usage.clockNanos();
      return nanos == 0
          ? this
          : new Sample(next, percent(Math.max(0, next.cpuNanos() - usage.cpuNanos()), nanos));
    }
  }

  @Override
  public Arguments rule() {
    return Arguments.atLeast(0, "[OPTIONS] [SERVICE...]");
  }

  @Override
  public int run() {
    boolean printed = false;
    for (int round = 0; ; round++) {
      Stats stats = sample();
      if (round > LATE_SAMPLES || printed || stats.tasks().stream().allMatch(this::hasFigures)) {
        printed = true;
        print(stats);
        if (noStream || out().checkError()) {
          return 0;
        }
      }
      session().clock().pause(Duration.ofSeconds(1));
    }
  }

  private boolean hasFigures(Stats.Entry task) {
    Sample sample = samples.get(task.id());
    return sample != null && !sample.cpu.equals(UNKNOWN);
  }

  private Stats sample() {
    String query =
        arguments.isEmpty() ? "" : "?services=" + ApiClient.encode(String.join(",", arguments));
    Stats stats = api().get(Paths.STATS + query, Stats.class);
    Map<String, Sample> next = new HashMap<>();
    for (Stats.Entry task : stats.tasks()) {
      Sample before = samples.get(task.id());
      if (task.usage() != null) {
        next.put(
            task.id(),
            before == null ? new Sample(task.usage(), UNKNOWN) : before.then(task.usage()));
      }
    }
    samples = next;
    return stats;
  }

  private void print(Stats stats) {
    if (!noStream && session().terminal()) {
      out().writeBytes(CLEAR_SCREEN.getBytes(StandardCharsets.US_ASCII));
    }
    table.print(
        out(),
        LISTING,
        false,
        stats.tasks().stream().sorted(HumanText.byName(Stats.Entry::name)).map(this::row));
    out().flush();
    stats
        .silent()
        .forEach((node, why) -> session().err().println("WARNING: node " + node + ": " + why));
  }

  private Row row(Stats.Entry task) {
    Sample sample = samples.get(task.id());
    Function<Function<Stats.Usage, String>, String> cell =
        text -> sample == null ? UNKNOWN : text.apply(sample.usage);
    Map<String, Object> fields = new TreeMap<>();
    fields.put("ID", noTrunc ? task.id() : HumanText.shortId(task.id()));
    fields.put("Container", task.name());
    fields.put("Name", task.name());
    fields.put("Node", task.node());
    fields.put("CPUPerc", sample == null ? UNKNOWN : sample.cpu);
    fields.put(
        "MemUsage",
        cell.apply(
            use ->
                use.memoryLimit() == 0
                    ? UNKNOWN
                    : HumanText.bytes(use.memory()) + " / " + HumanText.bytes(use.memoryLimit())));
    fields.put("MemPerc", cell.apply(use -> percent(use.memory(), use.memoryLimit())));
    fields.put("NetIO", cell.apply(use -> decimal(use.received()) + " / " + decimal(use.sent())));
    fields.put(
        "BlockIO",
        cell.apply(use -> decimal(use.blockRead()) + " / " + decimal(use.blockWritten())));
    fields.put("PIDs", cell.apply(use -> use.pids() == 0 ? UNKNOWN : Long.toString(use.pids())));
    return new Row("*container.statsContext", fields);
  }

  private static String percent(long part, long whole) {
    return whole <= 0 ? UNKNOWN : String.format(Locale.ROOT, "%.2f%%", 100.0 * part / whole);
  }

  /** Three digits with a decimal unit, such as {@code 1.25kB}. */
  private static String decimal(long bytes) {
    BigDecimal rounded = new BigDecimal(bytes, new MathContext(3));
    int unit = (rounded.precision() - rounded.scale() - 1) / 3;
    return rounded.movePointLeft(3 * unit).stripTrailingZeros().toPlainString()
        + List.of("B", "kB", "MB", "GB", "TB", "PB", "EB").get(unit);
  }
}
