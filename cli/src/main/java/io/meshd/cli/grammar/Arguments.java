package io.meshd.cli.grammar;

/**
 * The positional arguments of a command. Not an annotation: reading the first annotation makes the
 * JVM generate classes, which takes a fifth of the time of a short command.
 *
 * @param usage what follows the command's name in Docker's usage line, for example {@code [OPTIONS]
 *     IMAGE [COMMAND] [ARG...]}
 * @param interspersed whether options may follow a positional argument; if not, they end at the
 *     first one
 */
public record Arguments(int min, int max, String usage, boolean interspersed) {
  /** The rule of a command that takes options, but no positional arguments. */
  public static final Arguments ONLY_OPTIONS = exactly(0, "[OPTIONS]");

  /** The rule of a command that takes neither options nor positional arguments. */
  public static final Arguments NONE = exactly(0, "");

  public static Arguments exactly(int count, String usage) {
    return between(count, count, usage);
  }

  public static Arguments atLeast(int min, String usage) {
    return between(min, Integer.MAX_VALUE, usage);
  }

  public static Arguments between(int min, int max, String usage) {
    return new Arguments(min, max, usage, true);
  }

  /** Returns these arguments for a command whose options end at the first of them. */
  public Arguments afterOptions() {
    return new Arguments(min, max, usage, false);
  }
}
