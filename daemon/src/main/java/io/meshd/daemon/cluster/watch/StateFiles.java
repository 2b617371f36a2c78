package io.meshd.daemon.cluster.watch;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.meshd.daemon.cluster.history.HistoryChoice;
import io.meshd.daemon.host.disk.DataKeys;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.view.NodeSecrets;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files in which a node keeps its last state. What is in memory survives a restart of the
 * daemon, also of a locked manager, and does not survive a reboot.
 *
 * <pre>
 *   on disk    state.json      the state with outlines of specs ({@link NodeSecrets#without})
 *              state.left      the histories that the node has left ({@link HistoryChoice})
 *              state.keys      gossip and data keys, encrypted by {@link DataKeys}
 *   in memory  state.keys      the same in plaintext
 *              state.tasks     specs and registry credentials of the node's own tasks
 *              state.payloads  their secrets and configs
 * </pre>
 *
 * @param runDir on a file system in memory
 */
public record StateFiles(Path dataDir, Path runDir) {
  private static final Logger LOG = LoggerFactory.getLogger(StateFiles.class);
  private static final ObjectMapper MAPPER = JsonMapper.builder().build();
  private static final String KIND = "cluster keys";
  private static final String KEYS = "state.keys";
  private static final String TASKS = "state.tasks";
  private static final String PAYLOADS = "state.payloads";

  /** Versions up to log format 8 kept this file and {@link #PAYLOADS} encrypted on disk. */
  private static final String AUTHS = "state.auths";

  private record Rings(List<String> gossip, List<String> data) {}

  Path state() {
    return dataDir.resolve("state.json");
  }

  Path leftHistories() {
    return dataDir.resolve("state.left");
  }

  /** Whether the node has had the cluster's current state since the machine booted. */
  public boolean keptSinceBoot() {
    return Files.exists(runDir.resolve(TASKS));
  }

  /** {@code keys}: null while the manager is locked. */
  public ClusterState load(@Nullable DataKeys keys, String nodeId) throws IOException {
    if (!Files.exists(state())) {
      return ClusterState.empty();
    }
    ClusterState kept = read(state());
    if (!kept.equals(NodeSecrets.without(kept))) {
      kept = migrate(kept, keys, nodeId);
    } else if (keptSinceBoot()) {
      PayloadStore payloads = read(runDir.resolve(PAYLOADS)).payloads();
      kept = NodeSecrets.restore(kept, read(runDir.resolve(TASKS)), payloads, nodeId);
    }
    ClusterRecord cluster = kept.cluster();
    // An older version stored the keys in the state.
    if (cluster == null || !cluster.gossipKeys().isEmpty()) {
      return kept;
    }
    Rings rings = rings(keys);
    return rings == null ? kept : kept.withKeys(rings.gossip, rings.data);
  }

  /** Takes the specs and secrets off the disk, where versions up to log format 8 kept them. */
  private ClusterState migrate(ClusterState old, @Nullable DataKeys keys, String nodeId)
      throws IOException {
    byte[] auths = opened(AUTHS, "registry credentials", keys);
    byte[] payloads = opened(PAYLOADS, "secrets and configs", keys);
    ClusterState whole =
        NodeSecrets.with(
            old,
            auths == null ? Map.of() : MAPPER.readValue(auths, new TypeReference<>() {}),
            payloads == null ? PayloadStore.EMPTY : StateCodec.decodePayloads(payloads));
    try {
      if (Files.exists(runDir.resolve(KEYS))) { // the old daemon ran since the boot
        keepPayloads(NodeSecrets.ownPayloads(whole, nodeId));
        keepTasks(NodeSecrets.ownTasks(whole, nodeId));
      }
      writeOutlines(whole);
    } catch (IOException e) {
      LOG.warn("cannot remove the service specs from {}: {}", state(), e.getMessage());
    }
    return NodeSecrets.of(whole, nodeId);
  }

  private @Nullable Rings rings(@Nullable DataKeys keys) throws IOException {
    byte[] rings = opened(KEYS, KIND, keys);
    if (rings == null && Files.exists(runDir.resolve(KEYS))) {
      rings = Files.readAllBytes(runDir.resolve(KEYS));
    }
    return rings == null ? null : MAPPER.readValue(rings, Rings.class);
  }

  /** The content of an encrypted file on disk; null if there is none or it cannot be opened. */
  private byte @Nullable [] opened(String name, String kind, @Nullable DataKeys keys) {
    Path file = dataDir.resolve(name);
    if (keys != null && Files.exists(file)) {
      try {
        return keys.open(kind, Files.readAllBytes(file));
      } catch (DataKeys.UnknownKeyException | IllegalArgumentException | IOException e) {
        LOG.warn("cannot read {}: {}", file, e.getMessage());
      }
    }
    return null;
  }

  /** Keeps {@link NodeSecrets#ownPayloads}; to be called before {@link #keepTasks}. */
  void keepPayloads(ClusterState own) throws IOException {
    write(runDir.resolve(PAYLOADS), own);
  }

  /** Keeps {@link NodeSecrets#ownTasks}; to be called before {@link #keep}. */
  void keepTasks(ClusterState own) throws IOException {
    write(runDir.resolve(TASKS), own);
  }

  /** Makes the next daemon start as after a boot, when the files in memory could not be written. */
  void dropTasks() throws IOException {
    Files.deleteIfExists(runDir.resolve(TASKS));
    Files.deleteIfExists(runDir.resolve(PAYLOADS));
  }

  /** To be called before {@link #keep} with the state that they belong to. */
  void keepKeys(ClusterRecord cluster, DataKeys keys) throws IOException {
    byte[] rings = MAPPER.writeValueAsBytes(new Rings(cluster.gossipKeys(), cluster.dataKeys()));
    DurableFiles.write(dataDir.resolve(KEYS), keys.seal(KIND, rings));
    DurableFiles.write(runDir.resolve(KEYS), rings);
  }

  void keep(ClusterState newest) throws IOException {
    writeOutlines(newest.withKeys(List.of(), List.of()));
  }

  private void writeOutlines(ClusterState state) throws IOException {
    write(state(), NodeSecrets.without(state));
    DurableFiles.delete(dataDir.resolve(AUTHS));
    DurableFiles.delete(dataDir.resolve(PAYLOADS));
  }

  private static void write(Path file, ClusterState state) throws IOException {
    DurableFiles.write(file, out -> StateCodec.encode(state, out));
  }

  private static ClusterState read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return StateCodec.decode(in);
    }
  }

  /** Deletes all files, after the node has left or before it joins anew. */
  public void delete() throws IOException {
    Files.deleteIfExists(state());
    Files.deleteIfExists(leftHistories());
    for (String name : List.of(KEYS, TASKS, PAYLOADS, AUTHS)) {
      Files.deleteIfExists(dataDir.resolve(name));
      Files.deleteIfExists(runDir.resolve(name));
    }
  }
}
