package io.meshd.cli.service;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Nodes;
import io.meshd.api.OneOffs;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.Tasks;
import io.meshd.api.http.UnixHttp;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.ClusterPoll;
import io.meshd.cli.command.SignalHandler;
import io.meshd.cli.command.TaskWaits;
import io.meshd.cli.command.TerminalMode;
import io.meshd.cli.container.ClusterExec;
import io.meshd.cli.container.CommandFlags;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.EnvSpec;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.MountSpec;
import io.meshd.cli.grammar.ShellWords;
import io.meshd.cli.grammar.UserEnvironment;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import io.meshd.cli.registry.RegistryLogins;
import io.meshd.cli.stack.compose.ProjectService;
import io.meshd.cli.stack.plan.RemoteBinds;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    description = {
      "Run a command in a new task of a service",
      "",
      "The task has the service's image, environment, secrets, mounts, networks and policy, and runs where its data is. It gets no ports or traffic. COMMAND replaces the arguments of the entrypoint. Name a replica as db.2, or a node of a global service as agent.NODE. If meshctl goes away, the command runs to its end; `meshctl service rm SERVICE:run` stops it."
    })
public final class ServiceRun extends CliCommand {
  /** A longer wait for the container is explained. */
  private static final Duration SILENT_WAIT = Duration.ofSeconds(5);

  @Mixin CommandFlags flags = new CommandFlags();

  @Option(
      names = "--image",
      paramLabel = "string",
      description = "Use this image instead of the service's")
  @Nullable String image;

  @Option(
      names = "--entrypoint",
      paramLabel = "command",
      description = "Use this entrypoint instead of the service's or the image's")
  @Nullable String entrypoint;

  @Option(
      names = {"-u", "--user"},
      paramLabel = "string",
      description = "Username or UID (format: <name|uid>[:<group|gid>])")
  @Nullable String user;

  @Option(
      names = "--mount",
      paramLabel = "mount",
      description = "Add a mount, or replace the service's with the same target")
  List<MountSpec> mounts = new ArrayList<>();

  @Option(
      names = "--with-registry-auth",
      description = "Send your registry login instead of the service's")
  boolean withRegistryAuth;

  @Option(
      names = "--compose",
      description = "Use the service as the project's files describe it now, without deploying it")
  boolean compose;

  @Option(names = RemoteBinds.FLAG, description = RemoteBinds.HELP + " (with --compose)")
  boolean acceptBindSources;

  @Option(
      names = {"-c", "--compose-file"},
      paramLabel = "stringArray",
      description = "Path to a Compose file (with --compose)")
  List<String> files = new ArrayList<>();

  @Option(
      names = "--env-file",
      paramLabel = "stringArray",
      description = "Read the project's variables from this file instead of .env (with --compose)")
  List<String> envFiles = new ArrayList<>();

  @Override
  public Arguments rule() {
    return Arguments.atLeast(2, "[OPTIONS] SERVICE COMMAND [ARG...]").afterOptions();
  }

  @Override
  public int run() {
    MountSpec.requireNodePaths(mounts, () -> api().isRemote());
    flags.checkTerminal();
    if (!compose && !(files.isEmpty() && envFiles.isEmpty())) {
      throw new Failure("--compose-file and --env-file need --compose");
    }
    if (image != null && image.isEmpty()) {
      throw new Failure("--image must not be empty");
    }
    String[] reference = argument(0).split("\\.", 2);
    SpecTree spec =
        compose
            ? new SpecTree(
                ProjectService.prepare(
                    session(), reference[0], files, envFiles, withRegistryAuth, acceptBindSources))
            : new ServiceEditor(api()).load(reference[0]).spec();
    String name = spec.root().path("Name").asText();
    String id = create(reference.length > 1 ? name + "." + reference[1] : name, spec);
    try (SignalHandler _ = SignalHandler.failing(session().err(), "The command was not started.")) {
      awaitContainer(id);
    }
    return attachAndStart(id, name);
  }

  private String create(String target, SpecTree spec) {
    setCommand(spec.container());
    if (user != null) {
      spec.container().put("User", user);
    }
    if (!mounts.isEmpty()) {
      ContainerListEditFlags.editMounts(spec.container(), mounts, List.of());
    }
    if (image != null) {
      spec.container().put("Image", ImageDigest.withTag(image));
      spec.placement().remove("Platforms");
    }
    Map<String, String> login =
        withRegistryAuth
            ? Map.of(
                "X-Registry-Auth",
                RegistryLogins.read(UserEnvironment.get(), session().err()::println)
                    .header(spec.container().path("Image").asText()))
            : Map.of();
    if (image != null && !useTagOfProjectNode(spec)) {
      // Without a digest the node resolves the tag, and its error is the task's.
      new ImageDigest(api(), login, _ -> {}).pin(spec);
    }
    String path = Paths.SLOT.replace("{id}", ApiClient.encode(target)) + "run";
    Services.CreateResponse created =
        api().post(path, login, spec.root(), Services.CreateResponse.class);
    Objects.requireNonNullElse(created.warnings(), List.<String>of())
        .forEach(session().err()::println);
    return created.id();
  }

  /** As in a deploy, a tag of the project's node comes before the registry's. */
  private boolean useTagOfProjectNode(SpecTree spec) {
    String node = ComposeLabels.of(spec.root()).node;
    if (!SpecTree.strings(spec.placement(), "Constraints").contains(ComposeLabels.tieTo(node))
        || !api().getTree(Paths.INFO).at("/Swarm/NodeID").asText().equals(node)) {
      return false;
    }
    JsonNode found = api().find("/images", spec.container().path("Image").asText(), "/json");
    if (found != null) {
      spec.container().put("Image", found.path("Id").asText());
    }
    return found != null;
  }

  private void setCommand(ObjectNode container) {
    SpecTree.put(container, "Args", arguments.subList(1, arguments.size()));
    if (entrypoint != null) {
      if (entrypoint.isBlank()) {
        throw new Failure("--entrypoint must not be empty: name a program, such as env");
      }
      SpecTree.put(container, "Command", ShellWords.split(entrypoint));
    }
    container.put("TTY", flags.tty).put("OpenStdin", flags.interactive);
    List<String> variables = SpecTree.strings(container, "Env");
    for (EnvSpec variable : flags.env) {
      variables.removeIf(old -> new EnvSpec(old).key().equals(variable.key()));
      variables.add(variable.text().replace("{{", "{{\"{{\"}}")); // as with exec, no template
    }
    SpecTree.put(container, "Env", variables);
    List<Integer> size = flags.tty ? TerminalMode.size() : null;
    if (size != null) {
      SpecTree.child(container, "Labels")
          .put(OneOffs.CONSOLE_SIZE, size.getFirst() + "," + size.getLast());
    }
  }

  private void awaitContainer(String id) {
    TaskWaits waits = new TaskWaits(session().clock());
    ClusterPoll poll = new ClusterPoll(session().clock(), _ -> {});
    if (!poll.until(SILENT_WAIT, () -> read(id), now -> isPrepared(now, waits))) {
      session().err().println("Waiting for the task's node, which may have to pull the image");
      var _ = poll.until(Duration.ZERO, () -> read(id), now -> isPrepared(now, waits));
    }
  }

  private record Reading(Tasks.Task task, Nodes.Node node) {}

  private Reading read(String id) {
    Tasks.Task task = api().get(Paths.TASKS + "/" + id, Tasks.Task.class);
    return new Reading(task, api().get(Paths.NODES + "/" + task.nodeId(), Nodes.Node.class));
  }

  private static boolean isPrepared(Reading now, TaskWaits waits) {
    Tasks.TaskStatus status = now.task.status();
    if (status.hasEnded()) {
      throw new Failure(
          "the command was not started on %s: %s"
              .formatted(
                  now.node.description().hostname(),
                  Objects.requireNonNullElse(status.err(), "its task was stopped")));
    }
    if (waits.staysUnready(now.node) || TaskWaits.isLost(now.node)) {
      throw new Failure("the command was not started: " + TaskWaits.describe(now.node));
    }
    return status.containerStatus() != null;
  }

  private int attachAndStart(String id, String service) {
    String path = Paths.TASK.replace("{id}", id);
    String advice =
        "The command runs to its end. `meshctl service ps %s` shows it, and `meshctl service rm %s` stops it."
            .formatted(service, OneOffs.serviceId(service));
    UnixHttp.Answer attached;
    try {
      attached = api().open("POST", path + "run", null, true);
    } catch (ApiFailure e) {
      throw new Failure("the command was not started: " + e.text());
    }
    try (attached;
        SignalHandler _ = SignalHandler.failing(session().err(), advice)) {
      start(path, service);
      return new ClusterExec(session(), flags.tty, flags.interactive).converse(attached);
    } catch (IOException _) {
      throw new Failure("the connection to the task's node was lost\n" + advice);
    }
  }

  private void start(String path, String service) {
    try {
      api().call("POST", path + "start", null);
    } catch (Failure e) {
      throw e instanceof ApiFailure refusal && refusal.status() < 500
          ? e
          : new Failure(
              "%s\nThe command may have started: see `meshctl service ps %s`."
                  .formatted(e.text(), service));
    }
  }
}
