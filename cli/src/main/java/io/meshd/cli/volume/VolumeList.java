package io.meshd.cli.volume;

import io.meshd.api.ClusterVolumes;
import io.meshd.api.Paths;
import io.meshd.api.PlainText;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.TableFlags;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.format.Listing;
import io.meshd.cli.format.Row;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.http.ApiClient;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(description = "List the named volumes of all nodes")
public final class VolumeList extends CliCommand {
  private static final Listing LISTING =
      new Listing(
          "{{.Name}}\t{{.Node}}\t{{.Status}}\t{{.Services}}\t{{.Note}}",
          "ID, Name, Node, NodeID=NODE ID, Driver, Status, Services, Note");

  @Mixin TableFlags flags = new TableFlags();

  @Option(
      names = {"-q", "--quiet"},
      description = "Only display volume names")
  boolean quiet;

  @Option(
      names = {"-f", "--filter"},
      paramLabel = "filter",
      description = "Filter by name, node, service, driver or status (e.g. \"status=superseded\")")
  List<FilterSpec> filters = new ArrayList<>();

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    ClusterVolumes all =
        api()
            .get(ApiClient.filtered(Paths.VOLUMES, FilterSpec.json(filters)), ClusterVolumes.class);
    flags.print(
        out(),
        LISTING,
        quiet,
        all.volumes().stream()
            .sorted(
                HumanText.byName(ClusterVolumes.Volume::name)
                    .thenComparing(HumanText.byName(ClusterVolumes.Volume::node)))
            .map(VolumeList::row));
    out().flush();
    all.warnings().forEach(text -> session().err().println("WARNING: " + PlainText.line(text)));
    return 0;
  }

  private static Row row(ClusterVolumes.Volume volume) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("ID", volume.name());
    fields.put("Name", volume.name());
    fields.put("Node", volume.node());
    fields.put("NodeID", volume.nodeId());
    fields.put("Driver", volume.driver());
    fields.put("Status", volume.status());
    fields.put("Services", String.join(",", volume.services()));
    fields.put("Note", volume.note());
    return new Row("a volume", fields);
  }
}
