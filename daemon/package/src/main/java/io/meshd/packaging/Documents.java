package io.meshd.packaging;

import io.meshd.cli.CommandModel;
import io.meshd.daemon.node.config.ConfigReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Writes the man pages and shell completions under a directory such as /usr/share. */
public final class Documents {
  private final Path share;
  private final LocalDate date;

  /**
   * @param date shown in the manuals
   */
  Documents(Path share, LocalDate date) {
    this.share = share;
    this.date = date;
  }

  /** Runs {@code Documents FOLDER MESHD.YAML SECONDS}; SECONDS (epoch) is the manuals' date. */
  public static void main(String[] arguments) throws IOException {
    Instant time = Instant.ofEpochSecond(Long.parseLong(arguments[2]));
    new Documents(Path.of(arguments[0]), LocalDate.ofInstant(time, ZoneOffset.UTC))
        .write(Files.readString(Path.of(arguments[1])));
  }

  /**
   * @param configuration the text of the file that is installed as /etc/meshd/meshd.yaml
   */
  void write(String configuration) throws IOException {
    manual("man8/meshd.8", daemon());
    manual("man5/meshd.yaml.5", file(configuration));
    CommandSpec root = CommandModel.root();
    commands(root, List.of());
    text("bash-completion/completions/meshctl", BashCompletion.of(root));
    // zsh can run bash's completion.
    text(
        "zsh/vendor-completions/_meshctl",
        """
        #compdef meshctl
        autoload -U +X bashcompinit && bashcompinit
        (( $+functions[compopt] )) || compopt() { : }
        . /usr/share/bash-completion/completions/meshctl
        _bash_complete -F _complete_meshctl "$@"
        """);
    text("fish/vendor_completions.d/meshctl.fish", FishCompletion.of(root));
  }

  private ManPage daemon() {
    return new ManPage("meshd", 8, "overlay networking and service orchestration daemon", date)
        .section("SYNOPSIS")
        .synopsis("meshd [OPTIONS]")
        .section("DESCRIPTION")
        .paragraph(
            "meshd provides overlay networks between containers and processes on different nodes,"
                + " DNS names and virtual IPs for services, and a routing mesh that serves published"
                + " ports on every node. One meshd runs on each node, as root, usually as the systemd"
                + " unit meshd.service. Use meshctl(1) to manage it.")
        .paragraph(
            "On SIGTERM meshd exits and leaves tasks, their interfaces and their flows in place. It"
                + " adopts them when it starts again.")
        .section("OPTIONS")
        .options(new ConfigReader().spec())
        .section("FILES")
        .term("/etc/meshd/meshd.yaml", "Configuration file; see meshd.yaml(5).")
        .term("/var/lib/meshd", "Persistent state.")
        .term("/run/meshd", "Runtime state, cleared on reboot, and the API socket meshd.sock.")
        .section("EXIT STATUS")
        .paragraph("1 if meshd cannot start. The reason is printed to standard error.")
        .seeAlso("meshctl(1)", "meshd.yaml(5)");
  }

  private ManPage file(String configuration) {
    return new ManPage("meshd.yaml", 5, "meshd configuration file", date)
        .section("DESCRIPTION")
        .paragraph(
            "A YAML file of KEY: VALUE lines. Each key is also a flag of meshd(8), and the flag takes"
                + " precedence. If a key is unknown or a value is invalid, meshd reports it with its"
                + " line number and does not start. The default file follows:")
        .verbatim(configuration)
        .seeAlso("meshd(8)");
  }

  /** Writes a page for the command and for each of its subcommands, named like Docker's. */
  private void commands(CommandSpec spec, List<String> above) throws IOException {
    List<String> path = new ArrayList<>(above);
    path.add(spec.name());
    ManPage page =
        new ManPage(String.join("-", path), 1, spec.usageMessage().description()[0], date)
            .section("SYNOPSIS")
            .synopsis(spec.usageMessage().customSynopsis()[0])
            .section("DESCRIPTION")
            .paragraph(spec.usageMessage().description()[0] + ".");
    Stream.of(spec.usageMessage().description())
        .skip(1)
        .filter(text -> !text.isEmpty())
        .forEach(page::paragraph);
    if (spec.options().stream().anyMatch(option -> !option.hidden())) {
      page.section("OPTIONS").options(spec);
    }
    if (!spec.subcommands().isEmpty()) {
      page.section("COMMANDS");
      for (CommandLine below : spec.subcommands().values()) {
        CommandSpec command = below.getCommandSpec();
        page.term(
            String.join("-", path) + "-" + command.name() + "(1)",
            command.usageMessage().description()[0]);
        commands(command, path);
      }
    }
    if (above.isEmpty()) {
      page.section("ENVIRONMENT")
          .term(
              "MESHD_HOST",
              "Daemon socket, as for --host, such as ssh://user@host. Default: unix:///run/meshd/meshd.sock")
          .term(
              "DOCKER_CERT_PATH",
              "Directory with ca.pem, cert.pem and key.pem for a tcp:// host. Default:"
                  + " $DOCKER_CONFIG, or else ~/.docker")
          .seeAlso("meshd(8)");
    } else {
      page.seeAlso(String.join("-", above) + "(1)");
    }
    manual("man1/" + String.join("-", path) + ".1", page);
  }

  private void manual(String file, ManPage page) throws IOException {
    text("man/" + file, page.roff());
  }

  private void text(String file, String text) throws IOException {
    Path path = share.resolve(file);
    Files.createDirectories(path.resolveSibling("."));
    Files.writeString(path, text);
  }
}
