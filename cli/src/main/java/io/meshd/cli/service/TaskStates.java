package io.meshd.cli.service;

import io.meshd.api.Tasks;
import java.util.Comparator;
import java.util.List;

/** The states of a task in their order. A task in a state after {@code running} has ended. */
final class TaskStates {
  private static final List<String> ORDER =
      List.of(
          ("new allocated pending assigned accepted preparing ready starting running "
                  + "complete shutdown failed rejected")
              .split(" "));

  /** The number of {@code running}, the end of a progress bar. */
  static final int RUNNING = 9;

  private static final Comparator<Tasks.Task> ORDER_OF_PROGRESS =
      Comparator.comparingInt((Tasks.Task task) -> number(task.desiredState()))
          .thenComparingInt(task -> number(task.status().state()));

  private TaskStates() {}

  /**
   * Returns 1 for {@code new} to 9 for {@code running} and more for ended tasks; 0 for states that
   * progress does not show.
   */
  static int number(String state) {
    return ORDER.indexOf(state) + 1;
  }

  static boolean ended(String state) {
    return number(state) > RUNNING;
  }

  /** Returns the number of the task among those of its service; 0 in a global one. */
  static long slot(Tasks.Task task) {
    return task.slot() == null ? 0 : task.slot();
  }

  /**
   * Chooses between two tasks of one slot, which exist while one replaces the other. Progress shows
   * the one with the lower desired state, then with the lower state.
   */
  static Tasks.Task shown(Tasks.Task first, Tasks.Task second) {
    return ORDER_OF_PROGRESS.compare(second, first) < 0 ? second : first;
  }
}
