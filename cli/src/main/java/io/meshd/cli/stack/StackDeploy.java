package io.meshd.cli.stack;

import io.meshd.api.FixedText;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.DockerClient;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.stack.compose.ComposeOptions;
import io.meshd.cli.stack.compose.ComposePlan;
import io.meshd.cli.stack.file.StackFileBinds;
import io.meshd.cli.stack.file.StackFilePlan;
import io.meshd.cli.stack.plan.DeployPlan;
import io.meshd.cli.stack.plan.RemoteBinds;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    description = {
      "Deploy a new stack or update an existing stack, and wait for the result",
      "",
      "The installed docker client reads the files, or with --compose the installed Docker Compose. The exit code is 0 only if the deployed services run and the jobs have completed. With --compose, SERVICE limits the deploy to these services and those that they depend on."
    })
public final class StackDeploy extends CliCommand {
  private static final String HEALTH_HINT =
      "\nUnlike Compose, meshd replaces the unhealthy tasks of a service that is not plain. Give the check a longer start_period, or disable it with `healthcheck: {disable: true}`.";

  @Option(names = RemoteBinds.FLAG, description = RemoteBinds.HELP)
  boolean acceptBindSources;

  @Option(
      names = "--accept-data",
      description =
          "Start the services with whatever data the project's node has, after you have moved the project there (with --compose)")
  boolean acceptData;

  @Option(
      names = {"-c", "--compose-file"},
      paramLabel = "strings",
      description = "Path to a Compose file, or \"-\" to read from stdin")
  List<String> files = new ArrayList<>();

  @Option(names = "--compose", description = "Deploy the project as Docker Compose reads it")
  boolean compose;

  @Option(
      names = "--convert",
      description =
          "Give Compose's life cycle to a project that meshd 0.7 deployed, keeping its data (with --compose)")
  boolean convert;

  @Option(names = "--dry-run", description = "Print what would change, and change nothing")
  boolean dryRun;

  @Option(
      names = "--env-file",
      paramLabel = "stringArray",
      description = "Read variables from this file instead of .env (with --compose)")
  List<String> envFiles = new ArrayList<>();

  @Option(
      names = "--profile",
      paramLabel = "stringArray",
      description = "Enable a profile (with --compose)")
  List<String> profiles = new ArrayList<>();

  @Option(
      names = {"-d", "--detach"},
      description = "Exit immediately instead of waiting for the stack services to converge")
  boolean detach;

  @Option(names = "--prune", description = "Prune services that are no longer referenced")
  boolean prune;

  @Mixin WaitFlags waiting = new WaitFlags();

  @Option(
      names = "--resolve-image",
      paramLabel = "string",
      description =
          "Query the registry to resolve image digest and supported platforms (\"always\", \"changed\", \"never\") (default \"always\"; \"changed\" with --compose)")
  @Nullable String resolveImage;

  @Option(
      names = "--rollback-on-failure",
      description =
          "Undo this deploy's changes if it fails, except where a new image has run on stored data")
  boolean rollbackOnFailure;

  @Option(
      names = "--with-registry-auth",
      description = "Send registry authentication details to Swarm agents")
  boolean withRegistryAuth;

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "[OPTIONS] STACK [SERVICE...]");
  }

  @Override
  public int run() {
    DeployRun run = waiting.run(session(), argument(0), detach);
    if (rollbackOnFailure && detach) {
      throw new Failure("--rollback-on-failure must wait for the result: leave out --detach");
    }
    if (resolveImage != null && !List.of("always", "changed", "never").contains(resolveImage)) {
      throw new Failure("--resolve-image must be always, changed or never");
    }
    return compose ? deployProject(run) : deployStackFile(run);
  }

  private int deployProject(DeployRun run) {
    DeployTurn turn = turn();
    ComposePlan checked =
        ComposePlan.of(
            session(),
            new ComposeOptions(
                argument(0),
                List.copyOf(arguments.subList(1, arguments.size())),
                paths(),
                envFiles,
                profiles,
                resolveImage,
                withRegistryAuth,
                convert,
                acceptData,
                acceptBindSources,
                prune));
    long begun = session().clock().nanoTime();
    DeployPlan plan = dryRun ? checked : checked.withImages(run.timeout());
    DeployedSpecs deployed = new DeployedSpecs(api(), argument(0));
    if (acceptData) {
      deployed.expectMoves();
    }
    return carryOut(run, plan, turn, deployed, begun);
  }

  private int deployStackFile(DeployRun run) {
    if (arguments.size() > 1) {
      throw new Failure("only a deploy with --compose takes services after the stack's name");
    }
    if (convert || !envFiles.isEmpty() || !profiles.isEmpty()) {
      throw new Failure("--convert, --env-file and --profile need --compose");
    }
    if (acceptData) {
      throw new Failure(
          "--accept-data needs --compose: for a stack file, use `meshctl service move --no-copy`");
    }
    DeployTurn turn = turn();
    DeployedSpecs deployed = new DeployedSpecs(api(), argument(0));
    if (deployed.wasComposeProject()) {
      throw new Failure(
          "stack %s was deployed with --compose, and without that flag its services would lose their node and settings: add it, or constrain the services with data to their node and remove the stack first"
              .formatted(argument(0)));
    }
    DockerClient docker = session().docker();
    List<String> flags = flags(docker);
    IgnoredNetworkChanges.warn(session(), argument(0), paths());
    RemoteBinds binds =
        api().isRemote() && !acceptBindSources
            ? StackFileBinds.of(session(), argument(0), paths())
            : null;
    // The client's lines would announce changes that are only planned.
    Optional<StackFilePlan> plan =
        StackFilePlan.read(
            session(),
            argument(0),
            rollbackOnFailure,
            binds,
            host -> docker.run(host, "deploy", flags, _ -> {}) == 0);
    if (plan.isEmpty() && ComposeHint.helps(docker.lastErrors())) {
      session().err().println(ComposeHint.TEXT);
    }
    return plan.map(one -> carryOut(run, one, turn, deployed, session().clock().nanoTime()))
        .orElse(1);
  }

  private DeployTurn turn() {
    return DeployTurn.take(api(), argument(0));
  }

  /** Applies the plan and watches the result. {@code begunNanos}: the start of the timeout. */
  private int carryOut(
      DeployRun run, DeployPlan plan, DeployTurn turn, DeployedSpecs deployed, long begunNanos) {
    if (dryRun) {
      plan.printDryRun();
      return 0;
    }

    turn.begin();
    RunningJobs jobs = run.prepare(plan, begunNanos);
    String id =
        turn.announce(
            session().clock().now().toEpochMilli() + "-" + Long.toHexString(begunNanos), plan);
    DeployStages stages = run.stages(plan, jobs, deployed, id);
    StackWatch watch = new StackWatch(session(), argument(0), deployed, stages, run.quiet());
    try {
      watch.await(run.timeout(), begunNanos);
    } catch (Failure e) {
      if (DeployTurn.wasSuperseded(e)) {
        throw new Failure(e.text() + stages.describeHeld("deploy") + stages.describeStopped());
      }
      String cause =
          e.text()
              + stages.describeHeld("deploy")
              + plan.recover(watch.failed())
              + (compose && e.text().contains(FixedText.TASK_UNHEALTHY.text()) ? HEALTH_HINT : "");
      if (!rollbackOnFailure) {
        throw new Failure(cause);
      }
      session().err().println(cause);
      throw new Failure(new DeployUndo(run).afterFailure(id, deployed));
    }
    plan.finish();
    if (!detach) {
      out().println("Stack " + argument(0) + " is deployed");
    }
    return 0;
  }

  private List<String> paths() {
    return files.stream().flatMap(list -> Stream.of(list.split(",", -1))).toList();
  }

  private List<String> flags(DockerClient docker) {
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--prune=" + prune,
                "--resolve-image=" + Objects.requireNonNullElse(resolveImage, "always"),
                "--with-registry-auth=" + withRegistryAuth));

    files.forEach(file -> flags.add("--compose-file=" + DockerClient.fileForChild(file)));
    // Clients that have this flag warn without it.
    StringBuilder help = new StringBuilder();
    if (docker.run(api().host(), "deploy", List.of("--help"), help::append) == 0
        && help.indexOf("--detach") >= 0) {
      flags.add("--detach=true");
    }
    flags.addAll(List.of("--", argument(0)));
    return flags;
  }
}
