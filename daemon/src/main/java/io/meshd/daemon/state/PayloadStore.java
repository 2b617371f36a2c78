package io.meshd.daemon.state;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.pcollections.PMap;

/**
 * The secrets and configs of a state. Managers have all of them; a worker receives those of its own
 * tasks that have not ended.
 *
 * @param records by ID
 * @param parts parts of the contents, by ID/NUMBER from 0
 */
public record PayloadStore(PMap<String, PayloadRecord> records, PMap<String, PayloadPart> parts) {
  public static final PayloadStore EMPTY = new PayloadStore(RecordMap.empty(), RecordMap.empty());

  /** The payloads of one kind that hold their names, by ID. */
  public Map<String, PayloadRecord> of(PayloadKind kind) {
    return records.values().stream()
        .filter(payload -> payload.kind() == kind && payload.holdsName())
        .collect(Collectors.toMap(PayloadRecord::id, payload -> payload));
  }

  /** The content of a complete payload of this store. */
  public byte[] content(PayloadRecord payload) {
    List<PayloadPart> content = new ArrayList<>();
    for (int i = 0; i < payload.parts(); i++) {
      content.add(Objects.requireNonNull(parts.get(key(payload.id(), i))));
    }
    return PayloadPart.join(content);
  }

  /** About the length of a payload's content; 0 for an unknown ID. */
  public long bytes(String id) {
    long base64 = 0;
    for (int i = 0; parts.containsKey(key(id, i)); i++) {
      base64 += Objects.requireNonNull(parts.get(key(id, i))).base64().length();
    }
    return base64 / 4 * 3;
  }

  public static String key(String id, int part) {
    return id + "/" + part;
  }

  public PayloadStore with(PayloadRecord payload) {
    return new PayloadStore(records.plus(payload.id(), payload), parts);
  }

  public PayloadStore with(String id, int number, PayloadPart part) {
    return new PayloadStore(records, parts.plus(key(id, number), part));
  }

  public PayloadStore without(PayloadRecord payload) {
    PMap<String, PayloadPart> others = parts;
    for (int i = 0; i < payload.parts(); i++) {
      others = others.minus(key(payload.id(), i));
    }
    return new PayloadStore(records.minus(payload.id()), others);
  }

  /** The payloads that a node's unfinished tasks use. */
  public static PayloadStore ofNode(ClusterState state, String nodeId) {
    PayloadStore all = state.payloads();
    return all.records.isEmpty() ? EMPTY : all.of(state.tasks().values(), nodeId);
  }

  private PayloadStore of(Collection<TaskRecord> tasks, String nodeId) {
    Map<String, PayloadRecord> wanted = new HashMap<>();
    for (TaskRecord task : tasks) {
      if (needs(task, nodeId)) {
        for (PayloadReference reference : PayloadReference.of(task.spec())) {
          PayloadRecord payload = records.get(reference.id());
          if (payload != null) {
            wanted.put(payload.id(), payload);
          }
        }
      }
    }
    Map<String, PayloadPart> contents = new HashMap<>();
    for (PayloadRecord payload : wanted.values()) {
      for (int i = 0; i < payload.parts(); i++) {
        String key = key(payload.id(), i);
        contents.put(key, Objects.requireNonNull(parts.get(key)));
      }
    }
    return new PayloadStore(RecordMap.of(wanted), RecordMap.of(contents));
  }

  /** Whether a task of that node uses payloads and has not ended. */
  public static boolean needs(TaskRecord task, String nodeId) {
    return task.nodeId().equals(nodeId)
        && !task.status().state().terminal()
        && PayloadReference.any(task.spec());
  }
}
