package io.meshd.cli.service;

import io.meshd.api.Json;
import io.meshd.api.Moves;
import io.meshd.api.Paths;
import io.meshd.api.PlainText;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.ClusterPoll;
import io.meshd.cli.command.SignalHandler;
import io.meshd.cli.command.Terminals;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.UsageFailure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import io.meshd.cli.stack.plan.NodeVersions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Move a replica to another node, with its volumes")
public final class ServiceMove extends CliCommand {

  @Option(
      names = "--all",
      description = "Also move the slots that share a volume or a path with it (with --no-copy)")
  boolean all;

  @Option(
      names = "--cancel",
      description = "Cancel an unfinished move, and start the task where it was")
  boolean cancel;

  @Option(
      names = {"-d", "--detach"},
      description = "Exit after the copy instead of waiting for the new task")
  boolean detach;

  @Option(
      names = "--no-copy",
      description = "Start the task with whatever data the node has, even none")
  boolean noCopy;

  @Option(
      names = {"-q", "--quiet"},
      description = "Suppress progress output")
  boolean quiet;

  private volatile Moves.@Nullable Move begun;

  @Override
  public Arguments rule() {
    return Arguments.between(1, 2, "[OPTIONS] SERVICE[.SLOT] [NODE]");
  }

  @Override
  public int run() {
    if (cancel ? noCopy || arguments.size() != 1 : arguments.size() != 2) {
      throw UsageFailure.plain(
          cancel
              ? "--cancel takes neither a node nor --no-copy"
              : "name the node: meshctl service move SERVICE[.SLOT] NODE");
    }
    if (all && !noCopy) {
      throw UsageFailure.plain("--all needs --no-copy");
    }
    Progress progress = Progress.of(session(), quiet);
    if (cancel) {
      cancel(progress);
    } else {
      if (all) {
        confirmOthers();
      } else {
        checkVersions();
      }
      move(progress);
    }
    return 0;
  }

  /**
   * A leader of 0.9 would report a copy as checked that lacks files or extended attributes. Without
   * a copy, it takes other slots along.
   */
  private void checkVersions() {
    String older =
        String.join(", ", NodeVersions.older(api(), NodeVersions.COMPLETE_COPIES, Set.of()));
    if (older.isEmpty()) {
      return;
    }
    if (!noCopy) {
      throw new Failure(
          "service move needs this version on all managers to copy volumes: upgrade meshd on %s, or scale the service to 0, copy its data yourself, and use --no-copy"
              .formatted(older));
    }
    confirm(
        "WARNING: until meshd on %s is upgraded, services that have no running task and share a volume with %s may move too, and then start with whatever %s has"
            .formatted(older, argument(0), argument(1)));
  }

  /** Slots can share sources in a chain, so a user may not expect all that {@code --all} takes. */
  private void confirmOthers() {
    String[] others = api().post(path(argument(0), "sharing-slots"), null, String[].class);
    if (others.length == 0) {
      return;
    }
    confirm(
        "WARNING: these slots share a source with %s or with each other, and will also start with whatever %s has: %s"
            .formatted(argument(0), argument(1), PlainText.line(String.join(", ", others))));
  }

  private void confirm(String warning) {
    if (!session().terminal() || !Terminals.isTerminal(0)) {
      session().err().println(warning);
    } else if (!isConfirmed(warning)) {
      throw new Failure("nothing was moved");
    }
  }

  private void cancel(Progress progress) {
    Moves.Move move = api().post(path(argument(0), "cancel-move"), null, Moves.Move.class);
    warn(move);
    try {
      if (!detach) {
        new SlotWatch(session(), move, progress).awaitTask(move.fromId(), quiet);
      }
    } finally {
      out().println(cancelled(move));
    }
  }

  private void warn(Moves.Move move) {
    if (move.warning() != null) {
      session().err().println("Warning: " + PlainText.line(move.warning()));
    }
  }

  private static String cancelled(Moves.Move move) {
    return "The move was cancelled, and %s stays on %s.".formatted(move.name(), move.from());
  }

  private void move(Progress progress) {
    Moves.Move move;
    SlotWatch watch;
    try (SignalHandler _ = SignalHandler.failing(session().err(), this::cancelAtSignal)) {
      move = begin(progress);
      warn(move);
      watch = new SlotWatch(session(), move, progress);
      try {
        if (!move.volumes().isEmpty()) {
          watch.awaitStop();
          copy(move, progress);
        }
      } catch (Failure e) {
        undo(move, progress, e.text(), unfinished(move));
      }
    }
    try {
      if (!detach) {
        watch.awaitTask(move.toId(), quiet);
        for (Moves.Move other : Objects.requireNonNullElse(move.others(), List.<Moves.Move>of())) {
          new SlotWatch(session(), other, progress).awaitTask(other.toId(), quiet);
        }
      }
    } catch (Failure e) {
      throw new Failure(e.text() + "\n" + result(move, false) + wayBack(move) + notes(move));
    }
    out().println(result(move, watch.hasSeenTaskRun()) + notes(move));
  }

  private static String notes(Moves.Move move) {
    return Stream.ofNullable(move.notes())
        .flatMap(List::stream)
        .map(note -> "\n" + PlainText.line(note) + ".")
        .collect(Collectors.joining());
  }

  private static String unfinished(Moves.Move move) {
    return "If %1$s stays stopped, run `meshctl service move %1$s %2$s` again, or `meshctl service move --cancel %1$s`."
        .formatted(move.name(), move.to());
  }

  /** The leader begins no move after meshctl has gone, so only one that has begun is cancelled. */
  private String cancelAtSignal() {
    Moves.Move move = begun;
    if (move == null) {
      return "Interrupted during the checks. If the task stops all the same, repeat the command, or run `meshctl service move --cancel %s`."
          .formatted(argument(0));
    }
    if (move.volumes().isEmpty()) {
      return result(move, false) + notes(move);
    }
    try {
      Moves.Move ended =
          api()
              .post(
                  path(move.name(), "cancel-move") + "?move=" + move.id(), null, Moves.Move.class);
      warn(ended);
      return ended.fromId().equals(move.toId()) ? result(move, false) : cancelled(ended);
    } catch (Failure e) {
      return e.text() + "\n" + unfinished(move);
    }
  }

  /** Repeats the request while the target pulls the image, during which nothing stops. */
  private Moves.Move begin(Progress progress) {
    Moves.Request request = new Moves.Request(argument(1), noCopy, all ? true : null);
    while (true) {
      try {
        Moves.Move move = api().post(path(argument(0), "move"), request, Moves.Move.class);
        begun = move;
        return move;
      } catch (ApiFailure e) {
        if (e.status() != Moves.PULLING) {
          throw e;
        }
        progress.show("image", "pulling on " + argument(1));
      }
    }
  }

  /**
   * Cancels the move after a failure, unless the leader has done so, and waits for the task on the
   * old node. Returns only if the move has succeeded after all.
   */
  private void undo(Moves.Move move, Progress progress, String error, String unfinished) {
    String path = path(move.name(), "cancel-move") + "?move=" + move.id();
    String outcome = unfinished;
    try {
      ClusterPoll poll = new ClusterPoll(session().clock(), why -> progress.show("retrying", why));
      List<Moves.Move> response = new ArrayList<>();
      var _ =
          poll.until(Duration.ZERO, () -> api().post(path, null, Moves.Move.class), response::add);
      Moves.Move ended = response.getFirst();
      if (ended.fromId().equals(move.toId())) {
        return;
      }
      warn(ended);
      outcome = cancelled(ended);
      if (!detach) {
        try (SignalHandler _ = SignalHandler.failing(session().err(), error + "\n" + outcome)) {
          new SlotWatch(session(), ended, progress).awaitReturn();
        }
      }
    } catch (Failure e) {
      outcome = e.text() + "\n" + outcome;
    }
    throw new Failure(error + "\n" + outcome);
  }

  private void copy(Moves.Move move, Progress progress) {
    String path = path(move.name(), "finish-move") + "?move=" + move.id();
    try (UnixHttp.Answer answer = api().open("POST", path, null, false);
        BufferedReader in =
            new BufferedReader(new InputStreamReader(answer.body(), StandardCharsets.UTF_8))) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        Moves.Report report = Json.MAPPER.readValue(line, Moves.Report.class);
        String name = "volume " + report.volume();
        switch (report.step()) {
          case WAITING -> progress.show(name, "waiting for an earlier copy to end");
          case COPYING -> progress.show(name, "copying, " + HumanText.bytes(report.bytes()));
          case CHECKING -> progress.show(name, "checking, " + HumanText.bytes(report.bytes()));
          case FAILED -> throw new Failure(PlainText.line(report.error()));
          case DONE -> {
            move.volumes().forEach(one -> progress.show("volume " + one, "copied and checked"));
            return;
          }
        }
      }
      throw new Failure("incomplete response from daemon");
    } catch (IOException e) {
      throw new Failure("incomplete response from daemon: " + e.getMessage());
    }
  }

  private static String wayBack(Moves.Move move) {
    return move.volumes().isEmpty()
        ? ""
        : " meshd does not go back by itself, because the task may have written to the copy on %s. To run it on the old one, without such changes, use `meshctl service move --no-copy %s %s`."
            .formatted(move.to(), move.name(), move.from());
  }

  /** {@code runs}: whether a task is known to run on the copy, which makes the old one needless. */
  private String result(Moves.Move move, boolean runs) {
    String moved = move.name() + " is on " + move.to();
    if (!move.volumes().isEmpty()) {
      String removal =
          "; remove it with `%s`.".formatted(Moves.removal(move.from(), move.volumes()));
      return "%s now. The old copy stays on %s%s"
          .formatted(moved, move.from(), runs ? removal : ".");
    }
    return noCopy ? moved + " now, with whatever data that node has." : moved + " already.";
  }

  private static String path(String slot, String verb) {
    return Paths.SLOT.replace("{id}", ApiClient.encode(slot)) + verb;
  }
}
