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

  static TaskEnvironment of(DesiredTask task, String home, List<String> extra) {
    Map<String, String> all = new LinkedHashMap<>();
    all.put("PATH", CommandCheck.DEFAULT_PATH);
    all.put("HOSTNAME", hostname(task));
    all.put("HOME", home);
    task.env().forEach(e -> put(all, e));
    extra.forEach(e -> put(all, e));
    return new TaskEnvironment(all);
  }

  /** The variables as NAME=VALUE. */
  List<String> list() {
    return variables.entrySet().stream().map(e -> e.getKey() + "=" + e.getValue()).toList();
  }

  /** Words before the command that set the variables which a shell drops; mostly none. */
  List<String> prefix() throws IOException {
    List<String> unportable = new ArrayList<>();
    for (Map.Entry<String, String> entry : variables.entrySet()) {
      if (!isPortable(entry.getKey())) {
        unportable.add(entry.getKey() + "=" + entry.getValue());
      }
    }
    if (!unportable.isEmpty()) {
      unportable.addFirst(ToolRun.find("env"));
    }
    return unportable;
  }

  /** The variables that a shell passes on, as NAME=VALUE. */
  List<String> portable() {
    return list().stream()
        .filter(variable -> isPortable(variable.substring(0, variable.indexOf('='))))
        .toList();
  }

  void into(ProcessBuilder builder) {
    builder.environment().clear();
    variables.forEach(
        (name, value) -> {
          if (isPortable(name)) {
            builder.environment().put(name, value);
          }
        });
  }

  private static boolean isPortable(String name) {
    return PORTABLE.matcher(name).matches();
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
