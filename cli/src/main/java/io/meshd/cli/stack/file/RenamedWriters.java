package io.meshd.cli.stack.file;

import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.SourceKind;
import io.meshd.api.SpecOutline;
import io.meshd.api.settings.SocketPaths;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ClientRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * Finds a service that a stack file has renamed while the old one stays, as without {@code
 * --prune}. The new one would follow its volume, and both would run on the same files.
 */
final class RenamedWriters {
  private RenamedWriters() {}

  /**
   * @param services the deploy's requests, by the services' names
   * @param pruned the names of the services that it removes
   */
  static List<String> errors(
      ApiClient api, String stack, Map<String, ClientRequest> services, Collection<String> pruned) {
    List<Services.ServiceSpec> created =
        services.values().stream()
            .filter(write -> write.creates() && !AwaitedJobs.isJob(write))
            .map(write -> ApiClient.convert(write.body(), Services.ServiceSpec.class))
            .filter(spec -> !volumes(spec).isEmpty())
            .toList();
    List<String> errors = new ArrayList<>();
    List<FilterSpec> label =
        List.of(new FilterSpec("label", SpecOutline.STACK_LABEL + "=" + stack));
    for (Services.Service old :
        created.isEmpty()
            ? List.<Services.Service>of()
            : api.list(Paths.SERVICES, label, Services.Service[].class)) {
      String name = old.spec().name();
      if (services.containsKey(name) || pruned.contains(name) || !isHeld(old)) {
        continue;
      }
      for (Services.ServiceSpec spec : created) {
        volumes(spec).stream()
            .filter(volume -> volumes(old.spec()).contains(volume))
            .filter(_ -> repository(spec).equals(repository(old.spec())))
            .forEach(
                volume ->
                    errors.add(
                        "service %s: %s, which is not in the file, runs the same image on volume %s: add --prune if you have renamed it, or give the deploy the files of both"
                            .formatted(spec.name(), name, volume)));
      }
    }
    return errors;
  }

  private static boolean isHeld(Services.Service service) {
    return service.jobStatus() == null
        && service.localVolumes() != null
        && !service.localVolumes().heldSlots().isEmpty();
  }

  private static List<String> volumes(Services.ServiceSpec spec) {
    return SocketPaths.mounts(spec.taskTemplate()).stream()
        .filter(mount -> SourceKind.writesData(mount) && SourceKind.of(mount).isNamedVolume())
        .map(mount -> String.valueOf(mount.source()))
        .filter(name -> !name.contains(".Service."))
        .toList();
  }

  private static String repository(Services.ServiceSpec spec) {
    return spec.taskTemplate().containerSpec().repository();
  }
}
