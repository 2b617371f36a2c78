package io.meshd.cli.command;

import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Base class of all commands: picocli fills the fields, then {@link #run} does the work. */
public abstract class CliCommand {
  @Parameters(arity = "0..*", hidden = true)
  protected List<String> arguments = new ArrayList<>();

  @Option(
      names = {"-h", "--help"},
      hidden = true)
  boolean help;

  private @Nullable Session session;

  /** Returns which positional arguments the command takes. */
  public abstract Arguments rule();

  /**
   * Does the work and returns the exit code.
   *
   * @throws Failure with the text to print and the exit code
   */
  public abstract int run();

  /**
   * Returns Docker's flags of this command that meshd cannot serve, as long and short names without
   * dashes. Using one is an error that names it.
   */
  public Set<String> unsupportedFlags() {
    return Set.of();
  }

  /** Returns what to do in place of {@link #unsupportedFlags}; empty if there is nothing. */
  public String insteadOfUnsupported() {
    return "";
  }

  /** Whether flags count as arguments, because another program reads them. */
  public boolean passesFlags() {
    return false;
  }

  /** Whether the output has the content of files, which only a terminal gets escaped. */
  public boolean printsFiles() {
    return false;
  }

  public final void bind(Session session) {
    this.session = session;
  }

  /** Takes a command line without flags, which picocli need not read. */
  public final void useArguments(List<String> words) {
    arguments = new ArrayList<>(words);
  }

  public final boolean wantsHelp() {
    return help;
  }

  public final List<String> arguments() {
    return List.copyOf(arguments);
  }

  protected final Session session() {
    if (session == null) {
      throw new IllegalStateException("not bound");
    }
    return session;
  }

  protected final ApiClient api() {
    return session().api();
  }

  protected final PrintStream out() {
    return session().out();
  }

  protected final String argument(int index) {
    return arguments.get(index);
  }

  /** Prints the warning with Docker's question, and returns whether the user answers y. */
  protected final boolean isConfirmed(String warning) {
    out().print(warning + "\nAre you sure you want to continue? [y/N] ");
    out().flush();
    return session().readLine().equalsIgnoreCase("y");
  }

  /**
   * Runs the action for each argument. A failure is printed at once and does not stop the others.
   * Returns 0, or the exit code of the last failure.
   */
  protected final int forEachArgument(Consumer<String> action) {
    int code = 0;
    for (String argument : arguments) {
      try {
        action.accept(argument);
      } catch (Failure e) {
        out().flush();
        session().err().println(e.text());
        code = e.exitCode();
      }
    }
    return code;
  }

  /**
   * Deletes the object of each argument and prints the argument.
   *
   * @param path of the objects
   * @param query with its question mark, or empty
   */
  protected final int deleteEach(String path, String query) {
    return forEachArgument(
        name -> {
          api().call("DELETE", path + "/" + ApiClient.encode(name) + query, null);
          out().println(name);
        });
  }

  /** Prints a stream as it comes. */
  protected final void copy(InputStream text) throws IOException {
    byte[] chunk = new byte[8192];
    for (int length = text.read(chunk); length >= 0; length = text.read(chunk)) {
      session().pass(false, Arrays.copyOf(chunk, length));
    }
  }
}
