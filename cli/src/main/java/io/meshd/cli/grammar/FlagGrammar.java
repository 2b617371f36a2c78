package io.meshd.cli.grammar;

import io.meshd.api.Spelling;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Parses flags as pflag does and returns them in the one form that picocli cannot misread.
 *
 * <pre>
 *   --name value   --name=value   -n value   -nvalue   -n=value   -dq   --detach=false   --
 * </pre>
 *
 * Errors have pflag's words. Without {@code interspersed}, flags end at the first positional
 * argument: {@code service create IMAGE ls -l}.
 */
public final class FlagGrammar {
  private final CommandSpec spec;
  private final boolean interspersed;
  private final Set<String> unsupported;
  private final List<String> positionals = new ArrayList<>();
  private final Map<OptionSpec, List<String>> values = new LinkedHashMap<>();

  /**
   * @param unsupported names of Docker's flags that this command knows of but cannot serve, without
   *     their dashes; short ones are one letter
   */
  public FlagGrammar(CommandSpec spec, boolean interspersed, Set<String> unsupported) {
    this.spec = spec;
    this.interspersed = interspersed;
    this.unsupported = unsupported;
  }

  /** An error in the flags, in pflag's words. The caller adds the usage. */
  public static final class Misuse extends Exception {
    private static final long serialVersionUID = 1L;

    private final boolean unsupported;

    Misuse(String words) {
      this(words, false);
    }

    private Misuse(String words, boolean unsupported) {
      super(words, null, false, false);
      this.unsupported = unsupported;
    }

    static Misuse unsupported(String flag) {
      return new Misuse("flag " + flag + " is not supported by meshd", true);
    }

    /** Whether the flag is Docker's, and meshd cannot serve it. */
    public boolean isUnsupported() {
      return unsupported;
    }
  }

  /**
   * Returns {@code --flag=value... -- positional...}. A false boolean is left out, unless the
   * command treats it differently from a flag that is not given.
   */
  public List<String> canonical(List<String> args) throws Misuse {
    int next = 0;
    while (next < args.size()) {
      String arg = args.get(next);
      if (arg.equals("--")) {
        positionals.addAll(args.subList(next + 1, args.size()));
        break;
      }
      if (arg.length() < 2 || arg.charAt(0) != '-') {
        if (!interspersed) {
          positionals.addAll(args.subList(next, args.size()));
          break;
        }
        positionals.add(arg);
        next++;
      } else if (arg.startsWith("--")) {
        next = readLong(args, next);
      } else {
        next = readShort(args, next);
      }
    }
    return assemble();
  }

  private int readLong(List<String> args, int at) throws Misuse {
    String arg = args.get(at);
    int equals = arg.indexOf('=');
    String name = equals < 0 ? arg : arg.substring(0, equals);
    if (name.length() == 2 || name.charAt(2) == '-') {
      throw new Misuse("bad flag syntax: " + arg);
    }
    OptionSpec option = spec.findOption(name);
    if (option == null || name.length() == 3) {
      if (name.length() > 3 && unsupported.contains(name.substring(2))) {
        throw Misuse.unsupported(name);
      }
      Stream<String> known =
          spec.options().stream()
              .filter(one -> !one.hidden())
              .map(one -> one.longestName().substring(2));
      throw new Misuse(
          "unknown flag: "
              + name
              + Spelling.nearest(name.substring(2), known)
                  .map("\n\nDid you mean --%s?"::formatted)
                  .orElse(""));
    }
    if (equals >= 0) {
      put(option, arg.substring(equals + 1));
      return at + 1;
    }
    if (isSwitch(option)) {
      put(option, "true");
      return at + 1;
    }
    if (at + 1 >= args.size()) {
      throw new Misuse("flag needs an argument: " + name);
    }
    put(option, args.get(at + 1));
    return at + 2;
  }

  private int readShort(List<String> args, int at) throws Misuse {
    String arg = args.get(at);
    for (int i = 1; i < arg.length(); i++) {
      char letter = arg.charAt(i);
      OptionSpec option = spec.findOption("-" + letter);
      if (option == null) {
        if (unsupported.contains(String.valueOf(letter))) {
          throw Misuse.unsupported("-" + letter);
        }
        throw new Misuse("unknown shorthand flag: '" + letter + "' in -" + arg.substring(i));
      }
      String rest = arg.substring(i + 1);
      if (rest.startsWith("=") && rest.length() > 1) {
        put(option, rest.substring(1));
        return at + 1;
      }
      if (isSwitch(option)) {
        put(option, "true");
      } else if (!rest.isEmpty()) {
        put(option, rest);
        return at + 1;
      } else if (at + 1 < args.size()) {
        put(option, args.get(at + 1));
        return at + 2;
      } else {
        throw new Misuse("flag needs an argument: '" + letter + "' in -" + arg.substring(i));
      }
    }
    return at + 1;
  }

  private void put(OptionSpec option, String value) throws Misuse {
    try {
      Class<?> type = option.auxiliaryTypes()[0];
      if (isSwitch(option)) {
        value = String.valueOf(ValueParser.parseBool(value));
      } else {
        ValueParser.convert(type, value);
      }
    } catch (IllegalArgumentException e) {
      throw new Misuse(
          "invalid argument %s for \"%s\" flag: %s"
              .formatted(ValueParser.quote(value), flagName(option), e.getMessage()));
    }
    List<String> valuesOfOption = values.computeIfAbsent(option, o -> new ArrayList<>());
    if (!option.isMultiValue()) {
      valuesOfOption.clear();
    }
    valuesOfOption.add(value);
  }

  private List<String> assemble() {
    List<String> out = new ArrayList<>();
    values.forEach(
        (option, valuesOfOption) -> {
          for (String value : valuesOfOption) {
            if (!isSwitch(option) || distinguishesFalse(option)) {
              out.add(option.longestName() + "=" + value);
            } else if (value.equals("true")) {
              out.add(option.longestName());
            }
          }
        });
    out.add("--");
    out.addAll(positionals);
    return out;
  }

  /** Whether {@code =false} differs from not giving the flag. */
  private static boolean distinguishesFalse(OptionSpec option) {
    return option.type() == Boolean.class;
  }

  static boolean isSwitch(OptionSpec option) {
    return option.type() == boolean.class || option.type() == Boolean.class;
  }

  /** {@code -p, --publish}, or {@code --publish} where there is no short form. */
  static String flagName(OptionSpec option) {
    String shortest = option.shortestName();
    return (shortest.startsWith("--") ? "" : shortest + ", ") + option.longestName();
  }
}
