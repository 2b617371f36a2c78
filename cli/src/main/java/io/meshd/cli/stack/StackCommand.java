package io.meshd.cli.stack;

import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.stack.compose.ProjectRemoval;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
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

  @Command(
      description = {
        "Remove one or more stacks",
        "",
        "A Compose project's services stop before those that they depend on, and the command waits for them unless you pass --detach. For any other stack, the installed docker client runs this command; -h lists its options."
      })
  public static final class Rm extends StackCommand {
    /** The options with which it waits. The client handles all others. */
    private static final Set<String> WAITING = Set.of("--", "--detach=false", "-d=false");

    public Rm() {
      super("rm", "[OPTIONS] STACK [STACK...]");
    }

    @Override
    public int run() {
      List<String> stacks = arguments.stream().filter(one -> !WAITING.contains(one)).toList();
      if (stacks.isEmpty() || stacks.stream().anyMatch(one -> one.startsWith("-"))) {
        return super.run();
      }
      List<String> rest = new ArrayList<>(arguments);
      int code = 0;
      for (String stack : stacks) {
        ProjectRemoval removal = new ProjectRemoval(session(), stack);
        try {
          if (removal.isProject()) {
            rest.remove(stack);
            removal.run();
          }
        } catch (Failure e) {
          rest.remove(stack);
          session().err().println(e.text());
          code = 1;
        }
      }
      return WAITING.containsAll(rest)
          ? code
          : Math.max(code, session().docker().run(api().host(), "rm", rest, null));
    }
  }
}
