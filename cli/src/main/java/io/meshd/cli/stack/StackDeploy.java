package io.meshd.cli.stack;

import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.DockerClient;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.GoDuration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    description = {
      "Deploy a new stack or update an existing stack, and wait for the result",
      "",
      "The installed docker client reads the files. The exit code is 0 only if the deployed services run and the jobs have completed."
    })
public final class StackDeploy extends CliCommand {
  @Option(
      names = {"-c", "--compose-file"},
      paramLabel = "strings",
      description = "Path to a Compose file, or \"-\" to read from stdin")
  List<String> files = new ArrayList<>();

  @Option(
      names = {"-d", "--detach"},
      description = "Exit immediately instead of waiting for the stack services to converge")
  boolean detach;

  @Option(names = "--prune", description = "Prune services that are no longer referenced")
  boolean prune;

  @Option(
      names = {"-q", "--quiet"},
      description = "Suppress progress output")
  boolean quiet;

  @Option(
      names = "--resolve-image",
      paramLabel = "string",
      description =
          "Query the registry to resolve image digest and supported platforms (\"always\", \"changed\", \"never\") (default \"always\")")
  String resolveImage = "always";

  @Option(
      names = "--timeout",
      paramLabel = "duration",
      description =
          "Fail if the stack has not converged after this time (ns|us|ms|s|m|h) (default: wait as long as there is progress)")
  GoDuration timeout = new GoDuration(0);

  @Option(
      names = "--with-registry-auth",
      description = "Send registry authentication details to Swarm agents")
  boolean withRegistryAuth;

  @Override
  public Arguments rule() {
    return Arguments.exactly(1, "[OPTIONS] STACK");
  }

  @Override
  public int run() {
    if (timeout.nanos() < 0) {
      throw new Failure("--timeout must not be negative");
    }
    DockerClient docker = session().docker();
    DeployedSpecs deployed = new DeployedSpecs(api());
    List<String> flags = flags(docker);
    if (!detach) {
      deployed.readStack(argument(0));
    }
    int code =
        docker.run(
            api().host(),
            "deploy",
            flags,
            line -> {
              out().println(line);
              out().flush();
              deployed.onOutput(line);
            });
    if (code == 0 && !detach) {
      deployed.readSent();
      new StackWatch(session(), argument(0), deployed, quiet).await(timeout);
      out().println("Stack " + argument(0) + " is deployed");
    }
    return code;
  }

  private List<String> flags(DockerClient docker) {
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--prune=" + prune,
                "--resolve-image=" + resolveImage,
                "--with-registry-auth=" + withRegistryAuth));
    // A child inherits no further descriptors, such as that of the shell's <(...).
    String descriptors = "/proc/" + ProcessHandle.current().pid() + "/fd/";
    files.forEach(
        file ->
            flags.add("--compose-file=" + file.replaceFirst("^/(dev|proc/self)/fd/", descriptors)));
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
