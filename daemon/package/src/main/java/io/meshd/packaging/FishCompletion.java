package io.meshd.packaging;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Completion for fish, by its builtin {@code complete}: a line for each command, each option, and
 * each kind of name that a command takes.
 */
final class FishCompletion {
  private final StringBuilder out = new StringBuilder();
  private final String program;

  private FishCompletion(String program) {
    this.program = program;
  }

  static String of(CommandSpec root) {
    FishCompletion completion = new FishCompletion(root.name());
    // The function tests whether the words before the cursor, without options, start with its
    // arguments; with "-" as last argument, whether they are equal.
    completion.out.append(
        """
        function __%1$s_at
            set -l words (commandline -opc | string match -v -- '-*')
            if test "$argv[-1]" = -
                set -e argv[-1]
                test "$words" = "$argv"
            else
                string match -q -- "$argv *" "$words "
            end
        end
        complete -c %1$s -f
        """
            .formatted(root.name()));
    completion.command(root, List.of(root.name()));
    return completion.out.toString();
  }

  private void command(CommandSpec spec, List<String> path) {
    String at = "__" + program + "_at " + String.join(" ", path);
    for (CommandLine below : spec.subcommands().values()) {
      CommandSpec command = below.getCommandSpec();
      line(at + " -")
          .append(" -a ")
          .append(command.name())
          .append(" -d ")
          .append(quoted(command.usageMessage().description()[0]))
          .append('\n');
    }
    for (OptionSpec option : spec.options()) {
      if (!option.hidden()) {
        option(spec.subcommands().isEmpty() ? at : at + " -", option);
      }
    }
    Candidates.ofArguments(spec).stream()
        .filter(each -> each != Candidates.NOTHING)
        .distinct()
        .forEach(each -> offer(line(at), each).append('\n'));
    for (CommandLine below : spec.subcommands().values()) {
      List<String> words = new ArrayList<>(path);
      words.add(below.getCommandName());
      command(below.getCommandSpec(), words);
    }
  }

  private void option(String at, OptionSpec option) {
    StringBuilder line = line(at);
    for (String name : option.names()) {
      line.append(name.startsWith("--") ? " -l " : " -s ").append(name.replaceFirst("^--?", ""));
    }
    if (ManPage.takesValue(option)) {
      Candidates candidates = Candidates.ofValue(option);
      // With -x, fish offers no paths.
      offer(line.append(candidates == Candidates.FILE ? " -r" : " -x"), candidates);
    }
    line.append(" -d ").append(quoted(String.join(" ", option.description()))).append('\n');
  }

  private static StringBuilder offer(StringBuilder line, Candidates candidates) {
    return switch (candidates) {
      case NOTHING -> line;
      case FILE -> line.append(" -F");
      default ->
          line.append(" -a ")
              .append(quoted("(env MESHD_COMPLETING=1 " + candidates.command + " 2>/dev/null)"));
    };
  }

  private StringBuilder line(String at) {
    return out.append("complete -c ").append(program).append(" -n ").append(quoted(at));
  }

  /** Quotes a text for fish: in single quotes, only quote and backslash need escaping. */
  private static String quoted(String text) {
    return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'";
  }
}
