package io.meshd.cli.service;

import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.ListFlags;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.format.Listing;
import io.meshd.cli.format.Row;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.task.TaskTable;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(description = "List services")
public final class ServiceList extends CliCommand {
  private static final Listing LISTING =
      new Listing(
          "{{.ID}}\t{{.Name}}\t{{.Mode}}\t{{.Replicas}}\t{{.Image}}\t{{.Ports}}",
          "ID, Name, Mode, Replicas, Image, Ports");

  @Mixin ListFlags flags = new ListFlags();

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    String path = Paths.SERVICES + (flags.quiet() ? "" : "?status=true");
    flags.print(
        out(),
        LISTING,
        api().list(path, flags.filters(), Services.Service[].class).stream()
            .sorted(HumanText.byName(service -> service.spec().name()))
            .map(ServiceList::row));
    return 0;
  }

  private static Row row(Services.Service service) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("ID", HumanText.shortId(service.id()));
    fields.put("Name", service.spec().name());
    fields.put("Mode", mode(service.spec().mode()));
    fields.put("Replicas", replicas(service));
    fields.put("Image", TaskTable.image(service.spec().taskTemplate(), true));
    fields.put(
        "Ports",
        ServicePortsColumn.text(service.endpoint() == null ? null : service.endpoint().ports()));
    return new Row("*service.serviceContext", fields);
  }

  private static String mode(Services.@Nullable ServiceMode mode) {
    if (mode != null && mode.replicatedJob() != null) {
      return "replicated job";
    }
    if (mode != null && mode.globalJob() != null) {
      return "global job";
    }
    return mode != null && mode.global() != null ? "global" : "replicated";
  }

  private static String replicas(Services.Service service) {
    Services.ServiceStatus status =
        Objects.requireNonNullElse(service.serviceStatus(), new Services.ServiceStatus(0, 0, 0));
    String text = status.runningTasks() + "/" + status.desiredTasks();
    Services.ServiceMode mode = service.spec().mode();
    if (mode != null && (mode.replicatedJob() != null || mode.globalJob() != null)) {
      Long total = mode.replicatedJob() == null ? null : mode.replicatedJob().totalCompletions();
      return "%s (%d/%d completed)"
          .formatted(
              text,
              status.completedTasks(),
              total == null ? status.desiredTasks() + status.completedTasks() : total);
    }
    if (ComposeLabels.isStopped(service.spec())) {
      return text + " (stopped)";
    }
    Services.Placement placement = service.spec().taskTemplate().placement();
    Long max = placement == null ? null : placement.maxReplicas();
    boolean global = mode != null && mode.global() != null;
    return global || max == null || max == 0 ? text : "%s (max %d per node)".formatted(text, max);
  }
}
