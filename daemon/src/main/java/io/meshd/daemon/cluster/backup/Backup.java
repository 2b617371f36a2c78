package io.meshd.daemon.cluster.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.meshd.api.JsonLimits;
import io.meshd.api.NodeRole;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.NodeKeys;
import io.meshd.daemon.security.Pem;
import io.meshd.daemon.security.UnlockKey;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ControlAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.Heap;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.format.StateSize;
import io.meshd.daemon.state.machine.RestoredState;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.security.KeyPair;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The content of a backup: a manager's identity and the whole state, with the CA's key, join
 * tokens, data keys and allocators. The manager's own key is not in it: a restored manager gets a
 * new key and certificate. Written as one line of JSON, then the state's JSON.
 */
public record Backup(Head head, ClusterState state) {
  private static final ObjectMapper MAPPER = JsonMapper.builder(JsonLimits.factory()).build();

  /** Size of the records in one command; leaves room in the log's entries of 256 KiB. */
  private static final int COMMAND_BYTES = 128 << 10;

  private static final int MAX_HEAD_BYTES = 1 << 20;

  /**
   * The first line of the content.
   *
   * @param managers control addresses of the managers, as the nodes know them
   * @param listenAddress host:port of the manager's {@code --listen-addr}; null without one, and in
   *     backups of 0.4 and earlier
   */
  public record Head(
      String createdAt,
      String nodeId,
      String clusterId,
      List<String> managers,
      String advertiseAddress,
      String controlAddress,
      String vtep,
      int dataPathPort,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String listenAddress) {
    private boolean lacksField() {
      return Stream.of(createdAt, nodeId, managers, advertiseAddress, controlAddress, vtep)
          .anyMatch(Objects::isNull);
    }
  }

  /**
   * @param state of this manager, with tokens and allocators
   */
  public static Backup of(NodeIdentity manager, ClusterState state, String createdAt) {
    return new Backup(
        new Head(
            createdAt,
            manager.nodeId(),
            manager.clusterId(),
            manager.managers(),
            manager.advertiseAddress(),
            manager.controlAddress(),
            manager.vtep(),
            manager.dataPathPort(),
            manager.listenAddress()),
        state);
  }

  /**
   * The same backup for a machine with another address.
   *
   * @param address for the data path too
   * @param control host:port
   */
  public Backup at(String address, String control) {
    return new Backup(
        new Head(
            head.createdAt,
            head.nodeId,
            head.clusterId,
            List.of(control),
            address,
            control,
            address,
            head.dataPathPort,
            listenAddressAt(ControlAddress.parse(control))),
        state);
  }

  /** The listen address follows the advertised one in the parts in which they were the same. */
  private @Nullable String listenAddressAt(ControlAddress next) {
    if (head.listenAddress == null) {
      return null;
    }
    ControlAddress listen = ControlAddress.parse(head.listenAddress);
    ControlAddress old = ControlAddress.parse(head.controlAddress);
    return new ControlAddress(
            listen.ip().equals(old.ip()) ? next.ip() : listen.ip(),
            listen.port() == old.port() ? next.port() : listen.port())
        .toString();
  }

  /**
   * Returns the file's bytes, sealed.
   *
   * @param locked whether only the swarm's unlock key opens them; without effect if it has none
   * @throws Heap.TooSmallException when the file does not fit into the heap
   */
  public byte[] toFile(boolean locked) {
    try {
      return BackupFile.write(
          out -> {
            out.write(MAPPER.writeValueAsBytes(head));
            out.write('\n');
            StateCodec.encodeByService(state, out);
          },
          locked ? unlockKey() : null);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The unlock key of the swarm's managers; null without autolock. */
  public @Nullable UnlockKey unlockKey() {
    String key = Objects.requireNonNull(state.cluster()).unlockKey();
    return key == null ? null : UnlockKey.parse(key);
  }

  /**
   * @param key opens a locked backup; else without effect
   * @throws LockedBackupException when the file is locked and this is not its key
   * @throws IOException in a sentence when this meshd cannot use the file
   */
  public static Backup ofFile(byte[] file, @Nullable UnlockKey key) throws IOException {
    try {
      Backup backup = read(file, key);
      // The log makes a second copy of the state while this one is still needed.
      if (!Heap.hasRoom(StateSize.inHeap(backup.state))) {
        throw new Heap.TooSmallException("restoring this backup");
      }
      return backup;
    } catch (Heap.TooSmallException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private static Backup read(byte[] file, @Nullable UnlockKey key) throws IOException {
    try (InputStream content = BackupFile.read(file, key)) {
      Head head = MAPPER.readValue(firstLine(content), Head.class);
      ClusterState state = StateCodec.decode(content);
      ClusterRecord cluster = state.cluster();
      if (head == null || cluster == null || !isOf(head, cluster)) {
        throw new IOException("the backup is inconsistent: its state belongs to a different swarm");
      }
      if (head.lacksField()) {
        throw new IOException("the backup is incomplete: it does not describe its manager");
      }
      var _ = ca(cluster);
      return new Backup(head, state);
    } catch (JsonProcessingException e) {
      throw new IOException("the backup contains data that this meshd version cannot read", e);
    }
  }

  private static boolean isOf(Head head, ClusterRecord cluster) {
    return head.clusterId() != null && head.clusterId().equals(cluster.id());
  }

  private static byte[] firstLine(InputStream content) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next = content.read(); next != '\n'; next = content.read()) {
      if (next < 0 || line.size() > MAX_HEAD_BYTES) {
        throw new IOException("the backup contains no cluster state");
      }
      line.write(next);
    }
    return line.toByteArray();
  }

  private static ClusterCa ca(ClusterRecord cluster) throws IOException {
    Authority authority = authority(cluster);
    Authority.Next next = authority.next();
    String key = next == null ? authority.key() : next.key();
    if (key == null) {
      throw new IOException("the backup does not contain the swarm's CA key");
    }
    return ClusterCa.of(next == null ? authority.root() : next.root(), key);
  }

  private static Authority authority(ClusterRecord cluster) throws IOException {
    Authority authority = cluster.authority();
    if (authority == null
        || authority.root() == null
        || (authority.next() != null && authority.next().root() == null)) {
      throw new IOException("the backup does not contain the swarm's CA key");
    }
    return authority;
  }

  /** The restored manager's identity, with a new key and a new certificate of the same CA. */
  public NodeIdentity identity() throws IOException {
    ClusterRecord cluster = Objects.requireNonNull(state.cluster());
    ClusterCa ca = ca(cluster);
    KeyPair keys = NodeKeys.generate();
    return NodeIdentity.of(
            head.nodeId,
            head.clusterId,
            NodeRole.MANAGER,
            keys.getPrivate(),
            ca.issue(
                keys.getPublic(),
                head.nodeId,
                NodeRole.MANAGER,
                head.clusterId,
                cluster.certificateLife()),
            Pem.certificate(authority(cluster).root()),
            head.managers)
        .withControl(head.advertiseAddress, head.controlAddress)
        .withDataPath(head.vtep, head.dataPathPort);
  }

  /** The commands that fill an empty log with the state, in order. */
  public List<Command> commands(String at) {
    List<Command> commands = new ArrayList<>(RestoredState.commands(state, at, COMMAND_BYTES));
    NodeRecord self = state.nodes().get(head.nodeId);
    if (self != null
        && !(head.vtep.equals(self.vtep()) && head.controlAddress.equals(self.controlAddress()))) {
      commands.add(
          new Command.UpsertNode(
              at, head.nodeId, self.spec(), self.description(), head.vtep, head.controlAddress));
    }
    return commands;
  }
}
