package io.meshd.cli.monitor;

import io.meshd.api.Overviews.Overview;
import io.meshd.api.Paths;
import io.meshd.api.PlainText;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.TerminalMode;
import io.meshd.cli.command.Terminals;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    description = {
      "Display a live view of problems, nodes, services and events",
      "",
      "The view refreshes every second until you press q or Ctrl-C. Rates are averages"
          + " since the previous refresh. Rows and columns that do not fit the terminal are"
          + " truncated. With --once, or if the output is not a terminal, one complete snapshot"
          + " is printed."
    })
public final class MonitorShow extends CliCommand {
  private static final long SECOND_MILLIS = 1100; // the daemon makes at most one overview a second

  /** Longer than the daemon waits for the nodes. */
  private static final long PATIENCE_MILLIS = 3000;

  private static final List<Integer> USUAL_SIZE = List.of(24, 80);

  // Control sequences of ECMA-48 and xterm. ENTER opens an alternate screen without cursor.
  private static final String ENTER = "\u001b[?1049h\u001b[?25l";
  private static final String LEAVE = "\u001b[?25h\u001b[?1049l";
  private static final String HOME = "\u001b[H";
  private static final String REST_OF_LINE = "\u001b[K";
  private static final String REST_OF_SCREEN = "\u001b[J";

  @Option(names = "--once", description = "Print one snapshot and exit")
  boolean once;

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    Overview first = overview();
    if (once || !session().terminal() || !Terminals.isTerminal(0)) {
      pause(new CountDownLatch(1));
      new OverviewText(first, overview()).lines().forEach(out()::println);
      return 0;
    }
    CountDownLatch ended = new CountDownLatch(1);
    Thread restore = new Thread(this::leave);
    Runtime.getRuntime().addShutdownHook(restore);
    try (TerminalMode _ = TerminalMode.raw()) {
      control(ENTER);
      listen(ended);
      draw(first, ended);
    } finally {
      leave();
      Runtime.getRuntime().removeShutdownHook(restore);
    }
    return 0;
  }

  private Overview overview() {
    return api().get(Paths.OVERVIEW, Overview.class);
  }

  private void leave() {
    control(LEAVE);
  }

  /** Writes bytes, because printed text has its control sequences escaped. */
  private void control(String sequences) {
    out().writeBytes(sequences.getBytes(StandardCharsets.UTF_8));
    out().flush();
  }

  private void draw(Overview first, CountDownLatch ended) {
    Overview before = first;
    OverviewText text = new OverviewText(first, first);
    long received = System.nanoTime();
    show(text.lines());
    while (!pause(ended)) {
      CompletableFuture<Overview> next =
          CompletableFuture.supplyAsync(this::overview, Thread.ofVirtual()::start);
      // A daemon that hangs must not freeze the screen.
      while (!isAnswered(next)) {
        show(text.linesAfter("the daemon is not responding", millisSince(received)));
        if (ended.getCount() == 0) {
          return;
        }
      }
      if (next.state() == Future.State.SUCCESS) {
        text = new OverviewText(before, next.resultNow());
        before = next.resultNow();
        received = System.nanoTime();
        show(text.lines());
      } else if (next.exceptionNow() instanceof Failure failure) {
        // A manager that restarts responds again soon.
        show(text.linesAfter(failure.text(), millisSince(received)));
      } else {
        throw new IllegalStateException(next.exceptionNow());
      }
    }
  }

  private static boolean isAnswered(CompletableFuture<Overview> request) {
    return request
        .handle((_, _) -> true)
        .completeOnTimeout(false, PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
        .join();
  }

  private static long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }

  private void show(List<String> lines) {
    List<Integer> size = TerminalMode.size();
    int rows = (size == null ? USUAL_SIZE : size).getFirst();
    int columns = (size == null ? USUAL_SIZE : size).getLast();
    StringBuilder screen = new StringBuilder(HOME);
    for (int i = 0; i < Math.min(rows, lines.size()); i++) {
      screen
          .append(i == 0 ? "" : "\r\n")
          .append(HumanText.ellipsis(PlainText.line(lines.get(i)), columns))
          .append(REST_OF_LINE);
    }
    control(screen.append(REST_OF_SCREEN).toString());
  }

  /** Waits for the next overview. Returns whether the user ended the command. */
  private static boolean pause(CountDownLatch ended) {
    try {
      return ended.await(SECOND_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return true;
    }
  }

  /** Reads keys until q or Ctrl-C, which in raw mode is character 3 and no signal. */
  private void listen(CountDownLatch ended) {
    Thread keys =
        new Thread(
            () -> {
              try {
                int key = session().in().read();
                while (key >= 0 && key != 'q' && key != 'Q' && key != 3) {
                  key = session().in().read();
                }
              } catch (IOException e) {
                // The terminal was closed.
              }
              ended.countDown();
            },
            "keys");
    keys.setDaemon(true);
    keys.start();
  }
}
