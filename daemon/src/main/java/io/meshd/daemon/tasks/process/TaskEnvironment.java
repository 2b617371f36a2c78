package io.meshd.daemon.tasks.process;

import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The environment of a task, or of a command that {@code exec} runs beside it: defaults and the
 * user's variables, none of the daemon's.
 */
record TaskEnvironment(Map<String, String> variables) {
  /** Names that a POSIX shell passes on. The shim is such a shell, and drops all others. */
  private static final Pattern PORTABLE = Pattern.compile("[A-Za-z_][A-Za-z0-9_]*");

  /** With a number, the name under which a shell passes on a variable that it would drop. */
  private static final String CARRIER = "MESHD_VARIABLE_";

  /** The requested name; without one, the node's on the node's own network, else the task's ID. */
  static String hostname(DesiredTask task) {
    String asked = task.hostname();
    if (asked != null && !asked.isEmpty()) {
      return asked;
    }
    if (task.onHostNetwork()) {
      return Sysctls.hostname();
    }
    return task.id().substring(0, Math.min(12, task.id().length()));
  }

  /**
   * @throws IOException for a zero byte, which the JDK's own errors would quote with the value
   */
  static TaskEnvironment of(DesiredTask task, String home, List<String> extra) throws IOException {
    Map<String, String> all = new LinkedHashMap<>();
    all.put("PATH", CommandCheck.DEFAULT_PATH);
    all.put("HOSTNAME", hostname(task));
    all.put("HOME", home);
    task.env().forEach(e -> put(all, e));
    extra.forEach(e -> put(all, e));
    TaskEnvironment environment = new TaskEnvironment(all);
    if (environment.list().stream().anyMatch(variable -> variable.contains("\0"))) {
      throw new IOException("invalid environment variable: it has a zero byte");
    }
    return environment;
  }

  /** The variables as NAME=VALUE. */
  List<String> list() {
    return variables.entrySet().stream().map(e -> e.getKey() + "=" + e.getValue()).toList();
  }

  /**
   * Words before the command that set the variables which a shell drops; mostly none. env(1) takes
   * them from their carriers, because every user of the node can read a command line.
   */
  List<String> prefix() throws IOException {
    long count = variables.keySet().stream().filter(name -> !isPortable(name)).count();
    StringBuilder unset = new StringBuilder();
    StringBuilder set = new StringBuilder("--");
    for (int i = 0; i < count; i++) {
      unset.append("-u ").append(CARRIER).append(i).append(' ');
      set.append(" ${").append(CARRIER).append(i).append('}');
    }
    return count == 0
        ? List.of()
        : List.of(ToolRun.find("env"), "-S", unset.append(set).toString());
  }

  /**
   * The shim's variables, as NAME=VALUE: those that a shell passes on, and carriers of the rest.
   */
  List<String> portable() {
    List<String> portable = new ArrayList<>();
    int carriers = 0;
    for (String variable : list()) {
      boolean passes = isPortable(variable.substring(0, variable.indexOf('=')));
      portable.add(passes ? variable : CARRIER + carriers++ + "=" + variable);
    }
    return portable;
  }

  void into(ProcessBuilder builder) {
    builder.environment().clear();
    portable().forEach(variable -> put(builder.environment(), variable));
  }

  private static boolean isPortable(String name) {
    return PORTABLE.matcher(name).matches() && !name.startsWith(CARRIER);
  }

  /** Sets a variable; a name without {@code =} removes it, as in Docker. */
  private static void put(Map<String, String> all, String entry) {
    int equals = entry.indexOf('=');
    if (equals > 0) {
      all.put(entry.substring(0, equals), entry.substring(equals + 1));
    } else {
      all.remove(entry);
    }
  }
}
