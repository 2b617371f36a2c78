package io.meshd.cli.container;

import io.meshd.cli.command.Terminals;
import io.meshd.cli.grammar.EnvSpec;
import io.meshd.cli.grammar.Failure;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** The flags for a command's input, terminal and environment, of exec and service run. */
public final class CommandFlags {
  @Option(
      names = {"-i", "--interactive"},
      description = "Keep STDIN open even if not attached")
  public boolean interactive;

  @Option(
      names = {"-t", "--tty"},
      description = "Allocate a pseudo-TTY")
  public boolean tty;

  @Option(
      names = {"-e", "--env"},
      paramLabel = "list",
      description = "Set environment variables")
  public List<EnvSpec> env = new ArrayList<>();

  /** Refuses {@code -it} unless standard input is a terminal. */
  public void checkTerminal() {
    if (tty && interactive && !Terminals.isTerminal(0)) {
      throw new Failure("the input device is not a TTY");
    }
  }
}
