package io.meshd.cli.service;

import io.meshd.api.PlainText;
import io.meshd.api.Tasks;
import io.meshd.cli.command.Session;
import io.meshd.cli.format.HumanText;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/** Shows lines of progress. Each has a name and a text that changes. */
public sealed interface Progress {
  /** Most tasks that get a line of their own. */
  int MAX_BARS = 20;

  /** Longest part of a task's error that a terminal shows, where a line must not wrap. */
  int ERROR_WIDTH = 75;

  /**
   * @param name empty for a line that is printed once
   * @param current the filled part of the bar
   * @param total the length of the bar; 0 for a line without one
   */
  void show(String name, String text, int current, int total);

  static Progress of(Session session, boolean quiet) {
    return quiet
        ? new Silent()
        : session.terminal() ? new Terminal(session.out()) : new Plain(session.out());
  }

  /** Shows a line without a bar. */
  default void show(String name, String text) {
    show(name, text, 0, 0);
  }

  /** Shows a task's error, or else its state, with a bar that is full at state {@code last}. */
  default void show(String name, Tasks.Task task, int last) {
    String error = task.status().err();
    if (error != null && !error.isEmpty()) {
      String line = error.replace('\n', ' ');
      show(name, this instanceof Terminal ? HumanText.ellipsis(line, ERROR_WIDTH) : line);
    } else {
      String state = task.status().state();
      show(name, "%-9s".formatted(state), TaskStates.number(state), last);
    }
  }

  private static String label(String name) {
    return name.isEmpty() ? "" : name + ": ";
  }

  /** Shows nothing, for {@code --quiet}. */
  record Silent() implements Progress {
    @Override
    public void show(String name, String text, int current, int total) {
      // Nothing is shown.
    }
  }

  /** Prints a line per change, for files and pipes. */
  final class Plain implements Progress {
    private final PrintStream out;
    private final Map<String, String> shown = new HashMap<>();

    public Plain(PrintStream out) {
      this.out = out;
    }

    @Override
    public void show(String name, String text, int current, int total) {
      String trimmed = text.strip();
      if (!trimmed.equals(shown.put(name, trimmed)) && !trimmed.isEmpty()) {
        out.println(label(name) + trimmed);
        out.flush();
      }
    }
  }

  /** Keeps a line of the terminal for each name. The cursor goes up to it and back down. */
  final class Terminal implements Progress {
    private static final int BAR = 50;
    private static final String ERASE_LINE = "\u001b[2K";

    private final PrintStream out;
    private final Map<String, Integer> lines = new HashMap<>();

    Terminal(PrintStream out) {
      this.out = out;
    }

    @Override
    public void show(String name, String text, int current, int total) {
      Integer existing = lines.get(name);
      int line = existing == null ? lines.size() : existing;
      if (existing == null) {
        lines.put(name, line);
        out.print("\n");
      }
      int up = lines.size() - line;
      control("\u001b[" + up + "A" + ERASE_LINE + "\r");
      out.print(PlainText.line(label(name) + text) + " " + bar(current, total));
      control("\r\u001b[" + up + "B");
      out.flush();
    }

    /** Writes bytes, because printed text has its control sequences escaped. */
    private void control(String sequences) {
      out.writeBytes(sequences.getBytes(StandardCharsets.US_ASCII));
    }

    private static String bar(int current, int total) {
      if (total == 0) {
        return "";
      }
      int filled = Math.min(BAR, current * BAR / total);
      return "[" + "=".repeat(filled) + ">" + " ".repeat(BAR - filled) + "]";
    }
  }
}
