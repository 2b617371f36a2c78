package io.meshd.cli;

import io.meshd.api.Paths;
import io.meshd.api.Version;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.DockerClient;
import io.meshd.cli.command.Session;
import io.meshd.cli.command.Terminals;
import io.meshd.cli.command.WaitClock;
import io.meshd.cli.format.Template;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FlagGrammar;
import io.meshd.cli.grammar.UsageFailure;
import io.meshd.cli.grammar.ValueParser;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.SshTunnel;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * The main class of meshctl: finds the command, reads its flags and runs it. Exit codes are
 * Docker's: 0, 1 for a failure, {@link UsageFailure#EXIT_CODE} for a command line that cannot be
 * read, and for {@code exec} the exit code of its command.
 */
public final class Meshctl {
  private static final String USAGE = "meshctl [OPTIONS] COMMAND [ARG...]";

  static {
    // Otherwise picocli looks for Groovy's closures in every JAR, and prepares converters for types
    // of the JDK that no flag has, such as java.sql.Time.
    System.setProperty("picocli.disable.closures", "true");
    System.setProperty("picocli.converters.excludes", "java.*");
  }

  private final InputStream in;
  private final PrintStream rawOut;
  private final PrintStream out;
  private final PrintStream err;
  private final boolean terminal;
  private final @Nullable String environmentHost;
  private WaitClock clock = new WaitClock();
  private DockerClient docker = new DockerClient();

  /**
   * @param environmentHost the value of MESHD_HOST, or null
   */
  public Meshctl(
      InputStream in,
      PrintStream out,
      PrintStream err,
      boolean terminal,
      @Nullable String environmentHost) {
    this.in = in;
    this.rawOut = out;
    this.out = new EscapedOutput(out);
    this.err = new EscapedOutput(err);
    this.terminal = terminal;
    this.environmentHost = environmentHost;
  }

  /** Replaces the system's clock and the installed docker client, for a simulated cluster. */
  public Meshctl using(WaitClock clock, DockerClient docker) {
    this.clock = clock;
    this.docker = docker;
    return this;
  }

  public static void main(String[] args) {
    System.exit(
        runOnStandardOutput(
            new FileInputStream(FileDescriptor.in), new DockerClient(), List.of(args)));
  }

  /** Runs one command line, whose output is that of this process, and returns its exit code. */
  static int runOnStandardOutput(InputStream in, DockerClient docker, List<String> args) {
    PrintStream out =
        new PrintStream(
            new BufferedOutputStream(new StandardStream(FileDescriptor.out, 1), 8192),
            false,
            StandardCharsets.UTF_8);
    PrintStream err =
        new PrintStream(new StandardStream(FileDescriptor.err, 2), true, StandardCharsets.UTF_8);
    Meshctl meshctl =
        new Meshctl(in, out, err, Terminals.isTerminal(1), System.getenv("MESHD_HOST"));
    meshctl.docker = docker;
    int code = meshctl.run(args);
    if (code == 0 && out.checkError()) {
      err.println("error writing to standard output: the output may be incomplete");
      code = 1;
    }
    return code;
  }

  /** Runs one command line and returns its exit code. Never prints a stack trace. */
  public int run(List<String> args) {
    int code;
    try {
      code = dispatch(args);
    } catch (Failure e) {
      out.flush();
      if (!e.text().isEmpty()) {
        err.println(e.text());
      }
      code = e.exitCode();
    } catch (RuntimeException | StackOverflowError e) {
      out.flush();
      err.println("meshctl: internal error: " + e);
      code = 1;
    }
    out.flush();
    err.flush();
    return code;
  }

  private int dispatch(List<String> args) {
    GlobalFlags globals = new GlobalFlags();
    if (args.isEmpty() || args.getFirst().startsWith("-")) {
      read(line(globals), args, false, null, "meshctl", USAGE);
    } else {
      globals.words = args;
    }
    if (globals.version) {
      out.println("meshctl version " + Version.TEXT);
      return 0;
    }
    List<String> words = globals.words;
    if (words.isEmpty() || globals.help || words.getFirst().equals("help")) {
      return help(globals, line(globals).getCommandSpec(), words);
    }
    String noun = words.getFirst();
    if (CommandTree.verbs(noun).isEmpty()) {
      CliCommand command = CommandTree.create(noun);
      if (command == null) {
        throw UsageFailure.unknownCommand(
            "meshctl " + noun,
            "\n\nRun 'meshctl --help' for more information"
                + CommandTree.alternative(noun, host(globals)));
      }
      return run(globals, command, noun, words.subList(1, words.size()));
    }
    if (words.size() == 1 || words.get(1).equals("--help") || words.get(1).equals("-h")) {
      return nounHelp(noun);
    }
    String verb = CommandTree.verb(noun, words.get(1));
    CliCommand command = CommandTree.create(noun + " " + verb);
    if (command == null) {
      String tail = "\n\nUsage:  meshctl %1$s\n\nRun 'meshctl %1$s --help' for more information";
      if (verb.startsWith("-")) {
        throw UsageFailure.plain("unknown flag: " + verb + tail.formatted(noun));
      }
      throw UsageFailure.unknownCommand(
          "meshctl " + noun + " " + words.get(1),
          tail.formatted(noun) + CommandTree.alternative(noun + " " + verb, host(globals)));
    }
    return run(globals, command, noun + " " + verb, words.subList(2, words.size()));
  }

  private int run(GlobalFlags globals, CliCommand command, String words, List<String> args) {
    String path = "meshctl " + words;
    Arguments rule = command.rule();
    String usage = (path + " " + rule.usage()).strip();
    String format = null;
    if (args.stream().noneMatch(arg -> arg.startsWith("-"))
        || (command.passesFlags() && !args.equals(List.of("--help")))) {
      // Building picocli's model from the annotations would add half to the CPU time of `service
      // ls` (about 320 instead of 210 ms). StartupCostTest checks that it is skipped.
      command.useArguments(args);
    } else {
      CommandLine line = line(command);
      boolean asksHelp = args.size() == 1 && (args.contains("--help") || args.contains("-h"));
      if (!asksHelp) {
        read(line, args, rule.interspersed(), command, path, usage);
        var option = line.getParseResult().matchedOption("--format");
        format = option == null ? null : option.stringValues().getLast();
      }
      if (asksHelp || command.wantsHelp()) {
        out.print(HelpText.command(usage, line.getCommandSpec()));
        return 0;
      }
    }
    checkArguments(rule, command.arguments().size(), path, usage);
    // A script gets the values that it asks for as they are.
    boolean coloured = terminal && format != null && Template.hasControls(format);
    boolean raw = coloured || (!terminal && (format != null || command.printsFiles()));
    String host = host(globals);
    try (SshTunnel tunnel =
        host.startsWith(SshTunnel.SCHEME) ? SshTunnel.open(host, this::abort) : null) {
      ApiClient api = tunnel == null ? new ApiClient(host) : new ApiClient(tunnel);
      command.bind(new Session(api, in, raw ? rawOut : out, err, terminal, clock, docker));
      return coloured ? Template.escapingValues(command::run) : command.run();
    }
  }

  /** Ends meshctl from another thread than the command's. */
  @SuppressWarnings("SystemExitOutsideMain") // the command may be blocked in any call
  private void abort(String error) {
    err.println(error);
    err.flush();
    System.exit(1);
  }

  private static CommandLine line(Object command) {
    CommandLine line = new CommandLine(command);
    line.setOverwrittenOptionsAllowed(true);
    line.setExpandAtFiles(false);
    line.setTrimQuotes(false);
    ValueParser.register(line);
    return line;
  }

  private static void read(
      CommandLine line,
      List<String> args,
      boolean interspersed,
      @Nullable CliCommand command,
      String path,
      String usage) {
    try {
      Set<String> unsupported = command == null ? Set.of() : command.unsupportedFlags();
      FlagGrammar grammar = new FlagGrammar(line.getCommandSpec(), interspersed, unsupported);
      line.parseArgs(grammar.canonical(args).toArray(String[]::new));
    } catch (FlagGrammar.Misuse e) {
      String instead = command != null && e.isUnsupported() ? command.insteadOfUnsupported() : "";
      String words = e.getMessage() + (instead.isEmpty() ? "" : ": " + instead);
      throw UsageFailure.flag(words, path, usage);
    } catch (CommandLine.ParameterException e) {
      throw UsageFailure.flag(String.valueOf(e.getMessage()), path, usage);
    }
  }

  private static void checkArguments(Arguments rule, int count, String path, String usage) {
    if (count >= rule.min() && count <= rule.max()) {
      return;
    }
    if (rule.max() == 0) {
      throw UsageFailure.arguments("accepts no arguments", path, usage, "Run");
    }
    if (rule.min() == rule.max()) {
      throw UsageFailure.arguments("requires " + plural(rule.min()), path, usage, "Run");
    }
    if (rule.max() == Integer.MAX_VALUE) {
      throw UsageFailure.arguments("requires at least " + plural(rule.min()), path, usage, "See");
    }
    throw UsageFailure.arguments(
        rule.min() == 0
            ? "requires at most " + plural(rule.max())
            : "requires at least %d and at most %s".formatted(rule.min(), plural(rule.max())),
        path,
        usage,
        "Run");
  }

  private static String plural(int count) {
    return count + (count == 1 ? " argument" : " arguments");
  }

  private String host(GlobalFlags globals) {
    if (globals.host != null && !globals.host.isEmpty()) {
      return globals.host;
    }
    return environmentHost == null || environmentHost.isEmpty()
        ? "unix://" + Paths.SOCKET
        : environmentHost;
  }

  private int help(GlobalFlags globals, CommandSpec spec, List<String> words) {
    if (words.size() > 1 && words.getFirst().equals("help")) {
      return topic(globals, words.subList(1, words.size()));
    }
    out.print(
        HelpText.noun(
            "meshctl [OPTIONS] COMMAND",
            "Overlay networks, service names and a routing mesh",
            CommandTree.TOP));
    out.print("\nGlobal Options:\n" + HelpText.options(spec));
    return 0;
  }

  /** Handles {@code help service}, {@code help service create} and {@code help ps}. */
  private int topic(GlobalFlags globals, List<String> words) {
    String noun = words.getFirst();
    if (words.size() == 1 && !CommandTree.verbs(noun).isEmpty()) {
      return nounHelp(noun);
    }
    String path =
        words.size() == 2
            ? noun + " " + CommandTree.verb(noun, words.getLast())
            : String.join(" ", words);
    CliCommand command = CommandTree.create(path);
    if (command == null) {
      throw new Failure("unknown help topic: " + String.join(" ", words));
    }
    return run(globals, command, path, List.of("--help"));
  }

  private int nounHelp(String noun) {
    String description =
        CommandTree.TOP.stream()
            .filter(entry -> entry.word().equals(noun))
            .map(CommandTree.Entry::description)
            .findFirst()
            .orElse("");
    out.print(
        HelpText.noun("meshctl " + noun + " COMMAND", description, CommandTree.entries(noun)));
    return 0;
  }
}
