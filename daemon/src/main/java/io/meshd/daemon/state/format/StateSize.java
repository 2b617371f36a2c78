package io.meshd.daemon.state.format;

import com.google.common.collect.MapMaker;
import io.meshd.api.Services;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.TaskRecord;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The size of a state in bytes: an estimate of the larger of its snapshot and its heap. It depends
 * only on the records, so all managers compute the same number. Thread-safe; a version costs what
 * it does not share with an earlier one.
 */
public final class StateSize {
  /** A task's record without its spec, addresses and messages. */
  private static final int TASK_BYTES = 800;

  public static final int ATTACHMENT_BYTES = 200;
  private static final int PORT_BYTES = 100;
  private static final int PART_KEY_BYTES = 64;

  /** A full {@link PayloadPart} in base64. */
  public static final int PART_BYTES = PayloadPart.MAX_BYTES / 3 * 4 + PART_KEY_BYTES;

  /** Heap for each label, variable or other item. Thousands of tiny ones are short only as JSON. */
  private static final int ITEM_BYTES = 48;

  /** Tasks share their specs; the keys are compared by reference. */
  private static final Map<Services.TaskSpec, Integer> SPEC_BYTES =
      new MapMaker().weakKeys().makeMap();

  private StateSize() {}

  public static long of(ClusterState state) {
    return ofPayloads(state)
        + ofTasks(state)
        + RecordMap.sum(state.services(), StateSize::ofRecord)
        + RecordMap.sum(state.nodes(), StateSize::ofRecord)
        + RecordMap.sum(state.networks(), StateSize::ofRecord)
        + RecordMap.sum(state.nodeLocalNetworks(), StateSize::ofRecord)
        + RecordMap.sum(state.endpoints(), StateSize::ofRecord)
        + RecordMap.sum(state.nodeAddresses(), StateSize::ofRecord);
  }

  /** Secrets and configs. The parts that are still to come count already. */
  public static long ofPayloads(ClusterState state) {
    PayloadStore store = state.payloads();
    return RecordMap.sum(store.parts(), part -> part.base64().length() + PART_KEY_BYTES)
        + RecordMap.sum(
            store.records(), each -> ofRecord(each) + (long) each.missing() * PART_BYTES);
  }

  public static long ofTasks(ClusterState state) {
    return RecordMap.sum(state.tasks(), StateSize::ofTask);
  }

  /** Like {@link #of}, but without the specs of tasks, which are shared in the heap. */
  public static long inHeap(ClusterState state) {
    return of(state) - ofTasks(state) + (long) state.tasks().size() * TASK_BYTES;
  }

  /** A new task of that spec, without addresses. */
  public static long ofNewTask(Services.TaskSpec spec) {
    return (long) TASK_BYTES + SPEC_BYTES.computeIfAbsent(spec, StateCodec::encodedBytes);
  }

  private static long ofTask(TaskRecord task) {
    RegistryAuth auth = task.registryAuth();
    List<Services.PortConfig> ports = task.status().hostPorts();
    return ofNewTask(task.spec())
        + (long) task.attachments().size() * ATTACHMENT_BYTES
        + length(task.status().err())
        + (ports == null ? 0 : (long) ports.size() * PORT_BYTES)
        + (auth == null ? 0 : StateCodec.encodedBytes(auth));
  }

  private static int length(@Nullable String text) {
    return text == null ? 0 : text.length();
  }

  /** The length of the JSON, and {@link #ITEM_BYTES} for each comma outside its strings. */
  public static long ofRecord(Object record) {
    byte[] json = StateCodec.write(record);
    long size = json.length;
    boolean inString = false;
    boolean escaped = false;
    for (byte each : json) {
      if (escaped) {
        escaped = false;
      } else if (each == '\\') {
        escaped = true;
      } else if (each == '"') {
        inString = !inString;
      } else if (each == ',' && !inString) {
        size += ITEM_BYTES;
      }
    }
    return size;
  }

  /** A size for messages, such as {@code 12.5 MiB}. */
  public static String text(long bytes) {
    long tenths = Math.round(bytes * 10.0 / (1 << 20));
    return tenths / 10 + (tenths % 10 == 0 ? "" : "." + tenths % 10) + " MiB";
  }
}
