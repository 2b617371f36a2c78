package io.meshd.daemon.tasks.runtime;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Tells a runtime which slots have data of their own on this node, by the newest state. */
public interface HeldSlots {

  /** For a node without a state. */
  HeldSlots NONE =
      new HeldSlots() {
        @Override
        public @Nullable Writer writer(String taskId) {
          return null;
        }

        @Override
        public @Nullable String nameIfHere(Slot slot) {
          return null;
        }

        @Override
        public String nodeName() {
          return "NODE";
        }
      };

  /**
   * A slot that has had a task on this node. Nodes store it as JSON.
   *
   * @param since when that task was created, RFC 3339
   */
  record Slot(String serviceId, long number, String since) {}

  /** {@code mounts}: the indexes of those by which the task writes the slot's own data. */
  record Writer(Slot slot, List<Integer> mounts) {}

  /** Null if the state lacks the task, its mounts or its service. */
  @Nullable Writer writer(String taskId);

  /**
   * The slot's name, such as db.1. Null if this node's data no longer matters to it: its service is
   * removed or has disposable data, or the slot has got another node since.
   */
  @Nullable String nameIfHere(Slot slot);

  /** This node's hostname, for messages. */
  String nodeName();
}
