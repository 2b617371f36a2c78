package io.meshd.daemon.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.atomix.protocols.raft.protocol.InstallRequest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks Raft's guarantees at each message, applied entry, acknowledgement and read of a cluster,
 * and collects the violations. Thread-safe.
 */
final class RaftInvariants {
  /** Makes a snapshot several chunks long. */
  private static final int SNAPSHOT_PADDING = 80_000;

  /** {@code digest}: of this entry and all before it. */
  private record Applied(String id, long digest) {}

  private final Map<Long, String> leaders = new HashMap<>();
  private final List<Applied> history = new ArrayList<>();
  private final Set<String> ids = new HashSet<>();
  private final List<String> violations = new ArrayList<>();
  private int highestAcknowledged;
  private int acknowledged;
  private int reads;
  private int installs;

  /** An entry of about that size whose ID is unique. */
  static byte[] entry(String id, int bytes) {
    return (id + " ".repeat(bytes)).getBytes(UTF_8);
  }

  synchronized void violated(String what) {
    if (violations.size() < 10) {
      violations.add(what);
    }
  }

  synchronized List<String> violations() {
    return List.copyOf(violations);
  }

  /** Checks that no two nodes act as leader in one term. Returns the term of a leader, or 0. */
  long sent(TestNetwork.Request request) {
    long term =
        switch (request.kind()) {
          case "append" -> request.decode(AppendRequest.class).term();
          case "configure" -> sentConfiguration(request.decode(ConfigureRequest.class));
          case "install" -> sentChunk(request.decode(InstallRequest.class));
          default -> 0;
        };
    if (term > 0) {
      leads(request.from(), term);
    }
    return term;
  }

  private long sentConfiguration(ConfigureRequest sent) {
    if (sent.members().stream().noneMatch(member -> member.memberId().equals(sent.leader()))) {
      violated(sent.leader() + " leads, but is not in its own configuration");
    }
    return sent.term();
  }

  private synchronized long sentChunk(InstallRequest chunk) {
    installs += chunk.complete() ? 1 : 0;
    return chunk.term();
  }

  private synchronized void leads(String node, long term) {
    String other = leaders.putIfAbsent(term, node);
    if (other != null && !other.equals(node)) {
      violated("%s and %s both lead in term %d".formatted(other, node, term));
    }
  }

  /** Checks that the entry has the position that its proposer was told. */
  synchronized void acknowledged(String id, byte[] answer) {
    int position = ByteBuffer.wrap(answer).getInt();
    if (!history.get(position - 1).id().equals(id)) {
      violated(id + " was acknowledged as entry " + position + ", which is another");
    }
    acknowledged++;
    highestAcknowledged = Math.max(highestAcknowledged, position);
  }

  synchronized int highestAcknowledged() {
    return highestAcknowledged;
  }

  /** Checks that a machine that has caught up has what was acknowledged before. */
  synchronized void read(Replica replica, int acknowledgedBefore) {
    reads++;
    if (replica.position < acknowledgedBefore) {
      violated(
          "%s has %d entries after catching up, but %d were acknowledged"
              .formatted(replica.node, replica.position, acknowledgedBefore));
    }
  }

  synchronized int installs() {
    return installs;
  }

  @Override
  public synchronized String toString() {
    return "%d terms with a leader, %d acknowledged entries, %d reads, %d snapshots sent"
        .formatted(leaders.size(), acknowledged, reads, installs);
  }

  /** A state machine that compares each entry and snapshot with what the others have applied. */
  final class Replica implements ReplicatedLog.Machine {
    private final String node;
    private int position;
    private long digest;

    Replica(String node) {
      this.node = node;
    }

    @Override
    public byte[] apply(byte[] entry) {
      String id = new String(entry, UTF_8).strip();
      synchronized (RaftInvariants.this) {
        position++;
        digest = digest * 1_000_003 + id.hashCode();
        Applied own = new Applied(id, digest);
        if (position > history.size()) {
          history.add(own);
          if (!ids.add(id)) {
            violated(node + " applied " + id + " twice");
          }
        } else if (!history.get(position - 1).equals(own)) {
          violated(
              "%s applied %s as entry %d, another member %s"
                  .formatted(node, own, position, history.get(position - 1)));
        }
        return ByteBuffer.allocate(Integer.BYTES).putInt(position).array();
      }
    }

    @Override
    public ReplicatedLog.Image image() {
      byte[] state = ByteBuffer.allocate(SNAPSHOT_PADDING).putInt(position).putLong(digest).array();
      return out -> out.write(state);
    }

    @Override
    public void restore(InputStream snapshot) throws IOException {
      ByteBuffer state = ByteBuffer.wrap(snapshot.readAllBytes());
      synchronized (RaftInvariants.this) {
        int restored = state.getInt();
        digest = state.getLong();
        if (restored < position || (restored > 0 && history.get(restored - 1).digest() != digest)) {
          violated(
              "%s at entry %d restored a wrong state of %d".formatted(node, position, restored));
        }
        position = restored;
      }
    }
  }
}
