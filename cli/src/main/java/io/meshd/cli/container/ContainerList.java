package io.meshd.cli.container;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.TableFlags;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.format.Listing;
import io.meshd.cli.format.Row;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.grammar.ValueParser;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(description = "List tasks on this node")
public final class ContainerList extends CliCommand {
  private static final int COMMAND_WIDTH = 20;

  private static final Listing LISTING =
      new Listing(
          "{{.ID}}\t{{.Image}}\t{{.Command}}\t{{.RunningFor}}\t{{.Status}}\t{{.Ports}}\t{{.Names}}",
          "ID=CONTAINER ID, Image, Command, RunningFor=CREATED, CreatedAt, Status, State, "
              + "Ports, Names, Labels");

  @Option(
      names = {"-a", "--all"},
      description = "Show all tasks (default shows just running)")
  boolean all;

  @Option(
      names = {"-q", "--quiet"},
      description = "Only display container IDs")
  boolean quiet;

  @Option(
      names = {"-l", "--latest"},
      description = "Show the latest created task (includes all states)")
  boolean latest;

  @Option(
      names = {"-n", "--last"},
      paramLabel = "int",
      description = "Show n last created tasks (includes all states)")
  @Nullable Integer last;

  @Option(names = "--no-trunc", description = "Don't truncate output")
  boolean noTrunc;

  @Option(
      names = {"-f", "--filter"},
      paramLabel = "filter",
      description = "Filter output based on conditions provided")
  List<FilterSpec> filters = new ArrayList<>();

  @Mixin TableFlags table = new TableFlags();

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public Set<String> unsupportedFlags() {
    return Set.of("s", "size");
  }

  @Override
  public int run() {
    int limit = last != null ? last : latest ? 1 : 0;
    String path = "%s/json?all=%d&limit=%d".formatted(Paths.CONTAINERS, all ? 1 : 0, limit);
    table.print(
        out(),
        LISTING,
        quiet,
        api().list(path, filters, Mesh.Container[].class).stream().map(this::row));
    return 0;
  }

  private Row row(Mesh.Container container) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("ID", noTrunc ? container.id() : HumanText.shortId(container.id()));
    fields.put("Image", noTrunc ? container.image() : image(container));
    String command = container.command() == null ? "" : container.command();
    fields.put(
        "Command",
        ValueParser.quote(noTrunc ? command : HumanText.ellipsis(command, COMMAND_WIDTH)));
    Instant created = Instant.ofEpochSecond(container.created());
    fields.put("RunningFor", HumanText.duration(Duration.between(created, Instant.now())) + " ago");
    fields.put("CreatedAt", HumanText.goTime(created.toString()));
    fields.put("Status", container.status());
    fields.put("State", container.state());
    fields.put("Ports", ContainerPortsColumn.text(container.ports()));
    fields.put(
        "Names",
        container.names().stream()
            .map(name -> name.startsWith("/") ? name.substring(1) : name)
            .collect(Collectors.joining(",")));
    fields.put("Labels", HumanText.labels(container.labels()));
    return Row.labelled("*formatter.ContainerContext", fields, container.labels());
  }

  /** Returns the image without its digest, or a short ID if the image is named by its ID. */
  private static String image(Mesh.Container container) {
    String id = digits(container.imageId());
    return digits(container.image()).equals(id) ? id : HumanText.withoutDigest(container.image());
  }

  private static String digits(String imageId) {
    return HumanText.shortId(imageId.substring(imageId.indexOf(':') + 1));
  }
}
