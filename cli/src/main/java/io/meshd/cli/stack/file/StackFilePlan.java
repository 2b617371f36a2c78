package io.meshd.cli.stack.file;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.DryRuns;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.SpecOutline;
import io.meshd.cli.command.Session;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ClientRequest;
import io.meshd.cli.http.RecordingSocket;
import io.meshd.cli.stack.plan.DeployPlan;
import io.meshd.cli.stack.plan.PlanCheck;
import io.meshd.cli.stack.plan.RemoteBinds;
import io.meshd.cli.stack.plan.StartCondition;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The deploy of a stack file. Docker's stack client runs against a {@link RecordingSocket}, and its
 * requests are sent later as it has made them, so the specs are those of {@code docker stack
 * deploy}.
 */
public final class StackFilePlan implements DeployPlan {
  private static final String STACK = "/Labels/" + SpecOutline.STACK_LABEL;

  private final Session session;
  private final ApiClient api;
  private final PrintStream out;

  /** The IDs and names of the services that are pruned first. */
  private final Map<String, String> removed = new LinkedHashMap<>();

  /** Like {@link #removed}, for those that stay until the deploy has succeeded. */
  private final Map<String, String> removedLast = new LinkedHashMap<>();

  /** The requests for networks, secrets and configs. */
  private final List<ClientRequest> others = new ArrayList<>();

  private final Map<String, ClientRequest> services = new TreeMap<>();
  private final Map<String, Map<String, StartCondition>> dependencies;
  private final Map<String, String> awaitedOutside;
  private final PlanCheck check;

  /** The run that each job had before the first attempt to send it; empty for a new job. */
  private final Map<String, String> runsBefore = new HashMap<>();

  private StackFilePlan(
      Session session,
      String stack,
      List<ClientRequest> writes,
      boolean undoable,
      @Nullable RemoteBinds binds) {
    this.session = session;
    out = session.out();
    api = writes.isEmpty() ? session.api() : writes.getLast().sender(session.api());
    List<JsonNode> pruned = new ArrayList<>();
    for (ClientRequest write : writes) {
      if (write.method().equals("DELETE")) {
        pruned.add(session.api().getTree(write.path()));
      } else if (write.collection().equals(Paths.SERVICES)) {
        services.put(write.name(), write);
      } else {
        others.add(write);
      }
    }
    AwaitedJobs order = new AwaitedJobs(services.values(), stack);
    dependencies = order.dependencies();
    awaitedOutside = order.outside();
    boolean keepsOldRelease =
        undoable || dependencies.values().stream().anyMatch(targets -> !targets.isEmpty());
    for (JsonNode service : pruned) {
      (keepsOldRelease && !holdsResources(service) ? removedLast : removed)
          .put(service.path("ID").asText(), service.at("/Spec/Name").asText());
    }
    check = new PlanCheck(api, calls());
    List<String> errors =
        new ArrayList<>(RenamedWriters.errors(session.api(), stack, services, removed.values()));
    if (binds != null) {
      services.forEach(
          (name, write) ->
              binds
                  .errors(write.body())
                  .forEach(error -> errors.add("service " + name + ": " + error)));
    }
    errors.addAll(check.errors());
    if (!errors.isEmpty()) {
      throw new Failure(
          "the stack cannot be deployed, and nothing was changed:\n  "
              + String.join("\n  ", errors));
    }
  }

  /** Whether a service has ports, addresses or data, which a renamed one may take over. */
  private static boolean holdsResources(JsonNode service) {
    return Stream.of(
            "/EndpointSpec/Ports", "/EndpointSpec/Addresses", "/TaskTemplate/ContainerSpec/Mounts")
        .anyMatch(path -> !service.at("/Spec" + path).isEmpty());
  }

  /**
   * Runs the client, and lets the manager check its requests.
   *
   * @param undoable whether a failure is to be rolled back
   * @param binds null if all bind sources are accepted
   * @param client runs {@code docker stack deploy} against a host, and returns whether it succeeded
   * @return empty if the client has failed, and has said why
   */
  public static Optional<StackFilePlan> read(
      Session session,
      String stack,
      boolean undoable,
      @Nullable RemoteBinds binds,
      Predicate<String> client) {
    try (RecordingSocket socket = new RecordingSocket(session.api())) {
      return client.test(socket.host())
          ? Optional.of(new StackFilePlan(session, stack, socket.writes(), undoable, binds))
          : Optional.empty();
    } catch (IOException e) {
      throw new Failure(
          "cannot open a socket for the docker client in the temporary directory: " + e);
    }
  }

  private List<DryRuns.Call> calls() {
    List<DryRuns.Call> calls = new ArrayList<>();
    removed.forEach((id, name) -> calls.add(removal(id, name)));
    for (ClientRequest write : others) {
      calls.add(
          write.collection().equals(Paths.NETWORKS)
              ? new DryRuns.Call(write.path(), subject(write), write.body())
              : PlanCheck.storing(write.collection(), write.body(), !write.creates()));
    }
    services
        .values()
        .forEach(
            write ->
                calls.add(
                    new DryRuns.Call(
                        write.creates() ? write.path() : DryRuns.UPDATE_SERVICE,
                        subject(write),
                        write.body())));
    removedLast.forEach((id, name) -> calls.add(removal(id, name)));
    return calls;
  }

  private static DryRuns.Call removal(String id, String name) {
    return new DryRuns.Call(
        DryRuns.REMOVE_SERVICE, "service " + name, Json.MAPPER.createObjectNode().put("Name", id));
  }

  /** Such as "network shop_front". */
  private static String subject(ClientRequest write) {
    return write.collection().substring(1, write.collection().length() - 1) + " " + write.name();
  }

  @Override
  public void printDryRun() {
    check.warnings().forEach(warning -> session.err().println("WARNING: " + warning));
    awaitedOutside.forEach(
        (awaited, service) -> {
          if (session.api().find(Paths.SERVICES, awaited, "") == null) {
            session
                .err()
                .println(
                    "WARNING: service %s would wait for service %s, which does not exist"
                        .formatted(service, awaited));
          }
        });
    removed.values().forEach(name -> out.println("Would remove service " + name));
    check.printOthers(out);
    dependencies.forEach(
        (name, targets) -> {
          ClientRequest write = Objects.requireNonNull(services.get(name));
          if (write.creates()) {
            out.println("Would create service " + name);
          } else {
            check.printUpdate(out, subject(write), name, AwaitedJobs.isJob(write));
          }
          if (!targets.isEmpty()) {
            out.println("  after " + String.join(", ", targets.keySet()));
          }
        });
    removedLast.values().forEach(name -> out.println("Would then remove service " + name));
    out.println("Nothing was changed");
  }

  /** Prunes first, as Docker does: a new service may need the ports of a removed one. */
  @Override
  public void prepare() {
    removed.forEach(this::remove);
    for (ClientRequest write : others) {
      if (write.creates()) {
        out.println("Creating " + subject(write));
      }
      try {
        api.call("POST", write.target(), write.body());
      } catch (Failure e) {
        throw new Failure("failed to store " + subject(write) + ": " + e.text());
      }
    }
    resolve(Paths.SECRETS, "Secret");
    resolve(Paths.CONFIGS, "Config");
  }

  private void remove(String id, String name) {
    out.println("Removing service " + name);
    api.call("DELETE", Paths.SERVICES + "/" + id, null);
  }

  @Override
  public String recover(Set<String> failed) {
    return removed.isEmpty()
        ? ""
        : "\nThese services were pruned already, and no rollback restores them: "
            + String.join(", ", removed.values());
  }

  @Override
  public void finish() {
    removedLast.forEach(this::remove);
  }

  /** Gives the services the IDs that the stack's secrets or configs have now. */
  private void resolve(String collection, String field) {
    List<FilterSpec> names =
        others.stream()
            .filter(write -> write.collection().equals(collection))
            .map(write -> new FilterSpec("names", write.name()))
            .toList();
    if (names.isEmpty()) {
      return;
    }
    Map<String, String> ids = new HashMap<>();
    api.list(collection, names, JsonNode[].class)
        .forEach(one -> ids.put(one.at("/Spec/Name").asText(), one.path("ID").asText()));
    for (ClientRequest service : services.values()) {
      for (JsonNode reference : service.body().at("/TaskTemplate/ContainerSpec/" + field + "s")) {
        String id = ids.get(reference.path(field + "Name").asText());
        if (id != null) {
          ((ObjectNode) reference).put(field + "ID", id);
        }
      }
    }
  }

  @Override
  public Map<String, Map<String, StartCondition>> dependencies() {
    return dependencies;
  }

  @Override
  public Collection<String> pruned() {
    return Stream.concat(removed.values().stream(), removedLast.values().stream()).toList();
  }

  @Override
  public Collection<JsonNode> specs() {
    return services.values().stream().map(ClientRequest::body).toList();
  }

  @Override
  public boolean changesRelease() {
    return check.changesRelease();
  }

  @Override
  public boolean replaces(String name) {
    ClientRequest write = Objects.requireNonNull(services.get(name));
    if (write.creates()) {
      return true;
    }
    if (!AwaitedJobs.isJob(write)) {
      return check.replacesTasks(subject(write));
    }
    // An older deploy may have changed the job after the check.
    JsonNode now = api.find(Paths.SERVICES, name, "");
    return !check.changesNothing(subject(write))
        || now == null
        || !write.target().matches(".*[?&]version=%s(&.*)?".formatted(now.at("/Version/Index")));
  }

  @Override
  public String send(String name, String deploy) {
    ClientRequest write = Objects.requireNonNull(services.get(name));
    // The client's version may be old by now. A superseded deploy, or an attempt whose response was
    // lost, may have created the service.
    JsonNode now = session.api().find(Paths.SERVICES, name, "");
    if (AwaitedJobs.isJob(write) && hasArrived(write, now)) {
      return "Waiting for the running job " + name; // another update would restart it
    }
    if (now == null
        || !now.at("/Spec/Name").asText().equals(name)
        || (write.creates() && !now.at("/Spec" + STACK).equals(write.body().at(STACK)))) {
      post(DeployPlan.creation(deploy, check.node(subject(write))), write);
      return "Creating service " + name;
    }
    String id = now.path("ID").asText();
    write
        .body()
        .withObject("/TaskTemplate")
        .put("ForceUpdate", now.at("/Spec/TaskTemplate/ForceUpdate").asLong());
    String path = "%s/%s/update?version=%s".formatted(Paths.SERVICES, id, now.at("/Version/Index"));
    post(DeployPlan.inDeploy(path, deploy), write);
    return "Updating service %s (id: %s)".formatted(name, id);
  }

  /** Whether an attempt whose response was lost has started a run of the job with this spec. */
  private boolean hasArrived(ClientRequest job, @Nullable JsonNode now) {
    String run = now == null ? "" : now.at("/JobStatus/JobIteration").toString();
    DryRuns.Call update = new DryRuns.Call(DryRuns.UPDATE_SERVICE, subject(job), job.body());
    return !runsBefore.computeIfAbsent(job.name(), _ -> run).equals(run)
        && new PlanCheck(api, List.of(update)).changesNothing(subject(job));
  }

  private void post(String path, ClientRequest write) {
    api.post(path, write.login(), write.body(), JsonNode.class)
        .path("Warnings")
        .forEach(warning -> session.err().println(warning.asText()));
  }
}
