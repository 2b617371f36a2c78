package io.meshd.daemon.tasks.reconcile;

import io.meshd.api.Services;
import io.meshd.api.template.GoStrings;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadRecord;
import io.meshd.daemon.state.PayloadReference;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Heap;
import io.meshd.daemon.state.template.TaskTemplates;
import io.meshd.daemon.tasks.runtime.PayloadFolders;
import io.meshd.daemon.tasks.runtime.PayloadFolders.PayloadFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The secrets and configs of this node's tasks, read from the newest state and made into files.
 *
 * @param state this node's, which includes the payloads of its tasks
 */
public record TaskPayloads(Supplier<ClusterState> state) implements PayloadFolders.Source {
  private static final long READABLE = 0444;

  @Override
  public List<PayloadFile> of(String taskId) throws IOException {
    ClusterState now = state.get();
    TaskRecord task = now.tasks().get(taskId);
    List<PayloadFile> files = new ArrayList<>();
    if (task != null) {
      for (PayloadReference reference : PayloadReference.of(task.spec())) {
        byte[] content = content(payload(reference, now), task, now);
        if (!Heap.hasRoom(content.length)) { // templates can multiply what was admitted
          throw new IOException(
              new Heap.TooSmallException("the task's secrets and configs").getMessage());
        }
        files.add(file(reference, () -> content));
      }
    }
    return files;
  }

  private static PayloadRecord payload(PayloadReference reference, ClusterState state)
      throws IOException {
    PayloadRecord payload = state.payloads().records().get(reference.id());
    if (payload == null) {
      throw new IOException(reference.kind().noun() + " not found: " + reference.name());
    }
    return payload;
  }

  private static byte[] content(PayloadRecord payload, TaskRecord task, ClusterState state)
      throws IOException {
    byte[] content = state.payloads().content(payload);
    if (payload.template() == null) {
      return content;
    }
    try {
      String place = payload.kind().noun() + " " + payload.name();
      return GoStrings.encode(
          new TaskTemplates(task, state)
              .fill(place, GoStrings.decode(content), found(task, state)));
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Values for templates: variables under "env", secrets and configs by their file names. */
  private static Map<String, Map<String, String>> found(TaskRecord task, ClusterState state)
      throws IOException {
    Map<String, String> env = new HashMap<>();
    List<String> variables = new TaskTemplates(task, state).fill(task.spec()).containerSpec().env();
    for (String variable : variables == null ? List.<String>of() : variables) {
      int equals = variable.indexOf('=');
      if (equals > 0) {
        env.put(variable.substring(0, equals), variable.substring(equals + 1));
      }
    }
    Map<String, Map<String, String>> found = new HashMap<>();
    found.put("env", env);
    for (PayloadKind kind : PayloadKind.values()) {
      found.put(kind.noun(), new HashMap<>());
    }
    for (PayloadReference reference : PayloadReference.of(task.spec())) {
      byte[] content = state.payloads().content(payload(reference, state));
      Objects.requireNonNull(found.get(reference.kind().noun()))
          .put(name(reference), GoStrings.decode(content));
    }
    return found;
  }

  private static String name(PayloadReference reference) {
    return Objects.requireNonNull(Objects.requireNonNull(reference.file()).name());
  }

  private static PayloadFile file(PayloadReference reference, Supplier<byte[]> content)
      throws IOException {
    Services.ReferenceFile file = Objects.requireNonNull(reference.file());
    Path folder = Path.of(reference.kind() == PayloadKind.SECRET ? "/run/secrets" : "/");
    Path target = folder.resolve(name(reference)).normalize();
    return new PayloadFile(
        target,
        number(file.uid(), target),
        number(file.gid(), target),
        (int) (Objects.requireNonNullElse(file.mode(), READABLE) & 07777),
        content);
  }

  private static int number(@Nullable String id, Path target) throws IOException {
    try {
      return id == null || id.isEmpty() ? 0 : Integer.parseInt(id);
    } catch (NumberFormatException e) {
      throw new IOException("the owner of %s must be a numeric ID: %s".formatted(target, id), e);
    }
  }
}
