package io.meshd.daemon.network.forwarding;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.meshd.api.Json;
import io.meshd.daemon.network.peers.PeerView;
import io.meshd.daemon.state.Assignment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.view.NodeSecrets;
import io.meshd.dataplane.ForwardingSpec;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * All that a restarted daemon needs to forward as its predecessor did. It is small, whatever the
 * size of the cluster's state. Encoded as two lines of JSON: the {@link Notes}, then the state.
 *
 * @param part the node's part of the state
 */
public record StoredView(ClusterState part, Notes notes) {
  private static final int FORMAT = 1;

  /**
   * What the node knew beyond the state.
   *
   * @param assignments see {@link PeerView}, also for {@code withdrawn}
   * @param tasks the node's own, by ID
   * @param containers network namespaces of containers, by task or endpoint ID
   */
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Notes(
      int format,
      List<Assignment> assignments,
      Set<String> withdrawn,
      Map<String, TaskFacts> tasks,
      Map<String, String> containers) {}

  public static StoredView of(
      PeerView view, Map<String, TaskFacts> tasks, Map<String, Path> containers) {
    Map<String, String> paths = new HashMap<>();
    containers.forEach((id, path) -> paths.put(id, path.toString()));
    return new StoredView(
        view.part(), new Notes(FORMAT, view.assignments(), view.withdrawn(), tasks, paths));
  }

  public Map<String, Path> containers() {
    Map<String, Path> paths = new HashMap<>();
    notes.containers.forEach((id, path) -> paths.put(id, Path.of(path)));
    return paths;
  }

  /** The switch's tables, which a daemon installs before it opens anything else. */
  public ForwardingSpec tables(String nodeId) {
    return ForwardingCompiler.compile(
        PeerView.resumed(nodeId, part, notes.assignments, notes.withdrawn).live(),
        nodeId,
        task -> TaskFacts.hasPlaceHere(task, notes.tasks));
  }

  void writeTo(OutputStream out, String nodeId) throws IOException {
    out.write(Json.bytes(notes));
    out.write('\n');
    StateCodec.encode(NodeSecrets.forForwarding(part, nodeId), out);
  }

  static StoredView decode(byte[] file) throws IOException {
    Notes notes = Json.MAPPER.readValue(file, 0, endOfLine(file), Notes.class);
    if (notes.format != FORMAT) {
      throw new IOException("it has the unknown format " + notes.format);
    }
    return new StoredView(
        StateCodec.decode(Arrays.copyOfRange(file, endOfLine(file), file.length)), notes);
  }

  private static int endOfLine(byte[] text) {
    int end = 0;
    while (end < text.length && text[end] != '\n') {
      end++;
    }
    return end;
  }
}
