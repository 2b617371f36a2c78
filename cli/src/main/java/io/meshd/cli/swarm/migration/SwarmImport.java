package io.meshd.cli.swarm.migration;

import io.meshd.api.Paths;
import io.meshd.api.Swarm;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.PrivateFile;
import io.meshd.cli.doctor.PlannedPorts;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.UserEnvironment;
import io.meshd.cli.registry.RegistryLogins;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Reads a running Docker Swarm, or a file that it was saved to. A node cannot be in both swarms, as
 * they need the same ports: where the nodes stay, the file bridges the time between them.
 */
@Command(description = "Import networks, configs, secrets and services from a Docker Swarm")
public final class SwarmImport extends CliCommand {
  @Option(
      names = "--from",
      paramLabel = "string",
      description =
          "Docker Engine socket of a Docker Swarm manager (default \""
              + ImportSource.DEFAULT
              + "\")")
  @Nullable String from;

  @Option(
      names = "--save",
      paramLabel = "file",
      description = "Save the Docker Swarm to a file for a later import, without importing")
  @Nullable String save;

  @Option(
      names = "--dry-run",
      description = "Show what would be imported, without changing anything")
  boolean dryRun;

  @Option(
      names = "--secrets",
      paramLabel = "directory",
      description = "Directory with the contents of the secrets, one file per secret name")
  @Nullable String secrets;

  @Option(
      names = "--with-registry-auth",
      description = "Send registry authentication details to swarm agents")
  boolean withRegistryAuth;

  @Override
  public Arguments rule() {
    return Arguments.between(0, 1, "[OPTIONS] [FILE]");
  }

  @Override
  public int run() {
    if (save != null) {
      return save(Path.of(save).toAbsolutePath());
    }
    SecretContents contents = new SecretContents(secrets == null ? null : Path.of(secrets));
    ImportFile copy = copy();
    boolean none = dryRun && info().swarm().localNodeState().equals("inactive");
    ClusterObjects here = none ? ClusterObjects.ofNewSwarm(copy) : ClusterObjects.read(api(), copy);
    SettingDifferences.differences(copy.swarm(), here.swarm()).forEach(out()::println);
    ImportPlan plan = new ImportPlan(copy, here);
    if (dryRun) {
      int code = new ImportDryRun(session(), plan, contents).run(copy.swarm());
      return PlannedPorts.check(session(), copy.services(), copy.nodes()) ? code : 1;
    }
    // Only a warning: the services are down until they are imported.
    var _ = PlannedPorts.check(session(), copy.services(), copy.nodes());
    RegistryLogins logins =
        withRegistryAuth
            ? RegistryLogins.read(UserEnvironment.get(), session().err()::println)
            : null;
    return new ImportRun(session(), plan, contents, logins).run();
  }

  private Swarm.SystemInfo info() {
    return api().get(Paths.INFO, Swarm.SystemInfo.class);
  }

  private ImportFile copy() {
    if (!arguments.isEmpty()) {
      if (from != null) {
        throw new Failure("--from and FILE cannot be used together");
      }
      Path file = Path.of(argument(0));
      return ImportFile.parse(file, PrivateFile.read(file));
    }
    ImportSource source = source();
    String hostname = source.requireManager();
    if (!dryRun && hostname.equals(info().name())) {
      throw new Failure(
          """
          %s is still a node of the Docker Swarm, which uses the names, ports and volumes that the
          imported services need. Save the Docker Swarm with --save FILE, stop it on all nodes, then
          import FILE. See MIGRATING.md for the steps and how to roll back.\
          """
              .formatted(hostname));
    }
    return source.read();
  }

  private ImportSource source() {
    return new ImportSource(from == null ? ImportSource.DEFAULT : from);
  }

  private int save(Path file) {
    if (dryRun || secrets != null || !arguments.isEmpty()) {
      throw new Failure("--save cannot be combined with --dry-run, --secrets or FILE");
    }
    ImportSource source = source();
    source.requireManager();
    ImportFile copy = source.read();
    PrivateFile.write("the Docker Swarm", file, copy.bytes());
    PrintStream messages = PrivateFile.messages(session(), file);
    messages.printf(
        "Docker Swarm saved to %s (%s).%n",
        file, HumanText.counted((int) copy.services().count(), "service"));
    messages.println(
        "The file contains all configs and the services' environment variables. Store it"
            + " securely.");
    List<String> names =
        copy.secrets().map(secret -> secret.path("Spec").path("Name").asText()).toList();
    if (!names.isEmpty()) {
      messages.println(
          "Docker does not export the contents of secrets. Put them in a directory, one"
              + " file per secret: "
              + String.join(", ", names));
    }
    return 0;
  }
}
