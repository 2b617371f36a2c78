package io.meshd.cli.stack;

import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

/** A command that the docker client runs with the same arguments. */
public abstract class StackCommand extends CliCommand {
  private static final String OPTIONS =
      "The installed docker client runs this command; -h lists its options.";

  private final String verb;
  private final String usage;

  StackCommand(String verb, String usage) {
    this.verb = verb;
    this.usage = usage;
  }

  @Override
  public Arguments rule() {
    return Arguments.atLeast(0, usage);
  }

  @Override
  public boolean passesFlags() {
    return true;
  }

  @Override
  public int run() {
    return session().docker().run(api().host(), verb, arguments, null);
  }

  @Command(description = {"List stacks", "", OPTIONS})
  public static final class Ls extends StackCommand {
    public Ls() {
      super("ls", "[OPTIONS]");
    }
  }

  @Command(description = {"List the tasks in the stack", "", OPTIONS})
  public static final class Ps extends StackCommand {
    public Ps() {
      super("ps", "[OPTIONS] STACK");
    }
  }

  @Command(description = {"List the services in the stack", "", OPTIONS})
  public static final class ServicesOf extends StackCommand {
    public ServicesOf() {
      super("services", "[OPTIONS] STACK");
    }
  }

  @Command(description = {"Remove one or more stacks", "", OPTIONS})
  public static final class Rm extends StackCommand {
    public Rm() {
      super("rm", "[OPTIONS] STACK [STACK...]");
    }
  }
}
