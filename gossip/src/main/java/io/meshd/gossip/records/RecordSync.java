package io.meshd.gossip.records;

import io.meshd.gossip.membership.GossipPeer;
import io.meshd.gossip.protocol.GossipCounter;
import io.meshd.gossip.protocol.GossipNode;
import io.meshd.gossip.protocol.TokenBucket;
import io.meshd.gossip.records.RecordMessage.Digests;
import io.meshd.gossip.records.RecordMessage.Pull;
import io.meshd.gossip.records.RecordMessage.Snapshot;
import io.meshd.gossip.records.RecordMessage.Snapshots;
import io.meshd.gossip.records.RecordMessage.Want;
import io.meshd.gossip.wire.Bytes;
import io.meshd.gossip.wire.PushPull.Liveness;
import io.meshd.gossip.wire.WireException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fetches over streams the changes that gossip did not bring. Missing changes are noted as needs.
 * For each need a member that has them is asked in the background, the owner first. Each member
 * gets one request at a time, so a silent one delays only its own.
 */
final class RecordSync {
  /** Wait before a pull, since the missing change may only have been overtaken by a later one. */
  private static final long PULL_DELAY_NANOS = 50_000_000;

  /**
   * Pulls that wait only for {@link #PULL_DELAY_NANOS}. While gaps keep coming, pulls wait as long
   * as a retry, so that gossip can fill most gaps first.
   */
  private static final int QUICK_PULLS = 4;

  private static final Duration QUICK_PULL_INTERVAL = Duration.ofSeconds(2);

  private static final long RETRY_NANOS = 500_000_000;
  private static final long MEMBER_EXCHANGE_NANOS = 5_000_000_000L;
  private static final int MAX_REQUESTS = 16;
  private static final int MAX_ATTEMPTS = 5;
  private static final int MAX_WANTS = 1024;

  private final GossipNode node;
  private final RecordTable table;
  private final Consumer<Snapshot> received;
  private final Consumer<Digest> ownDigest;
  private final Consumer<List<String>> topicsCompared;
  private final Map<StreamKey, Need> needs = new LinkedHashMap<>();
  private final Set<String> pendingRequests = new HashSet<>();

  /** When records were last compared, by member. */
  private final Map<String, Long> compared = new TreeMap<>();

  private final TokenBucket quickPulls;
  private boolean scheduled;

  /** When full state was last exchanged because of unknown owners; null for never. */
  private @Nullable Long lastMemberExchange;

  private record StreamKey(String topic, String owner) {}

  private static final class Need {
    private long epoch;
    private long number;
    private boolean all;
    private @Nullable String source;
    private int attempts;

    boolean met(@Nullable RecordStream stream) {
      return stream != null
          && !all
          && (stream.epoch() > epoch || (stream.epoch() == epoch && stream.upTo() >= number));
    }
  }

  /**
   * Creates a sync without needs.
   *
   * @param received applies a snapshot
   * @param ownDigest receives other members' digests of this node's own records
   * @param topicsCompared receives the topics of each comparison, whichever side began it
   */
  RecordSync(
      GossipNode node,
      RecordTable table,
      Consumer<Snapshot> received,
      Consumer<Digest> ownDigest,
      Consumer<List<String>> topicsCompared) {
    this.topicsCompared = topicsCompared;
    this.node = node;
    this.table = table;
    this.received = received;
    this.ownDigest = ownDigest;
    this.quickPulls = new TokenBucket(QUICK_PULLS, QUICK_PULL_INTERVAL, node.timers().nanos());
  }

  /**
   * Notes that changes up to a number are missing.
   *
   * @param source a member that has them; null when only the owner is sure to
   */
  void need(String topic, String owner, long epoch, long number, @Nullable String source) {
    Need need = needs.computeIfAbsent(new StreamKey(topic, owner), key -> new Need());
    if (epoch > need.epoch) {
      need.epoch = epoch;
      need.number = number;
    } else if (epoch == need.epoch) {
      need.number = Math.max(need.number, number);
    }
    if (source != null) {
      need.source = source;
    }
    if (!scheduled) {
      schedule(quickPulls.tryTake(node.timers().nanos()) ? PULL_DELAY_NANOS : RETRY_NANOS);
    }
  }

  private void schedule(long nanos) {
    if (!scheduled) {
      scheduled = true;
      node.timers().after(nanos, this::due);
    }
  }

  private void due() {
    scheduled = false;
    serve();
  }

  private void serve() {
    Map<GossipPeer, List<Want>> requests = new LinkedHashMap<>();
    List<StreamKey> done = new ArrayList<>();
    for (Map.Entry<StreamKey, Need> entry : needs.entrySet()) {
      StreamKey key = entry.getKey();
      Need need = entry.getValue();
      RecordStream stream = table.stream(key.topic(), key.owner());
      if (!table.follows(key.topic()) || need.met(stream) || need.attempts >= MAX_ATTEMPTS) {
        done.add(key);
        continue;
      }
      boolean full = pendingRequests.size() + requests.size() >= MAX_REQUESTS;
      if (full && requests.isEmpty()) {
        break; // room for more when one of these is answered
      }
      GossipPeer source = source(key, need);
      if (source == null) {
        need.attempts++;
        continue;
      }
      if (pendingRequests.contains(source.name()) || (full && !requests.containsKey(source))) {
        continue;
      }
      List<Want> wants = requests.computeIfAbsent(source, s -> new ArrayList<>());
      if (wants.size() < MAX_WANTS) {
        wants.add(want(key, need.all ? null : stream));
        need.attempts++;
      }
    }
    done.forEach(needs::remove);
    requests.forEach(this::pull);
    if (!needs.isEmpty()) {
      schedule(RETRY_NANOS);
    }
  }

  private static Want want(StreamKey key, @Nullable RecordStream stream) {
    return stream == null
        ? new Want(key.topic(), key.owner(), 0, RecordStream.UNKNOWN)
        : new Want(key.topic(), key.owner(), stream.epoch(), stream.upTo());
  }

  /** First the member that is known to have the changes, then the owner, then any follower. */
  private @Nullable GossipPeer source(StreamKey key, Need need) {
    if (need.attempts < 2) {
      GossipPeer preferred = living(need.attempts == 0 ? need.source : key.owner());
      if (preferred == null) {
        preferred = living(key.owner());
      }
      if (preferred != null) {
        return preferred;
      }
    }
    List<GossipPeer> any = node.sample(1, peer -> table.follows(peer.name(), key.topic()));
    return any.isEmpty() ? null : any.getFirst();
  }

  private @Nullable GossipPeer living(@Nullable String name) {
    GossipPeer peer = name == null ? null : node.members().peer(name);
    return peer != null
            && peer.lives()
            && GossipNode.runsMeshd(peer)
            && peer != node.members().self()
        ? peer
        : null;
  }

  private void pull(GossipPeer source, List<Want> wants) {
    pendingRequests.add(source.name());
    node.counters().add(GossipCounter.PULLS);
    Bytes request = RecordCodec.encode(new Pull(node.members().self().name(), wants));
    node.request(
        source,
        request,
        answer -> {
          pendingRequests.remove(source.name());
          RecordMessage message = decoded(answer);
          if (message instanceof Snapshots(List<Snapshot> snapshots)) {
            snapshots.forEach(received);
            serve();
          } else {
            node.counters().add(GossipCounter.PULLS_FAILED);
            schedule(RETRY_NANOS);
          }
        });
  }

  private @Nullable RecordMessage decoded(@Nullable Bytes answer) {
    if (answer == null) {
      return null;
    }
    try {
      return RecordCodec.decode(answer);
    } catch (WireException e) {
      node.counters().add(GossipCounter.BAD_PAYLOADS);
      return null;
    }
  }

  /** Notes that the whole stream is needed: a snapshot built on records that are missing here. */
  void needAll(String topic, String owner) {
    Need need = needs.computeIfAbsent(new StreamKey(topic, owner), key -> new Need());
    need.all = true;
    schedule(PULL_DELAY_NANOS);
  }

  /** Notes that a snapshot was applied. */
  void snapshotApplied(String topic, String owner) {
    Need need = needs.get(new StreamKey(topic, owner));
    if (need != null) {
      need.all = false;
      need.attempts = 0;
    }
  }

  /** Compares digests with a member over a stream. */
  void compare(GossipPeer with) {
    if (!pendingRequests.add(with.name())) {
      return;
    }
    node.request(
        with,
        RecordCodec.encode(digests(sharedWith(with.name()))),
        answer -> {
          pendingRequests.remove(with.name());
          if (decoded(answer) instanceof Digests theirs) {
            compare(theirs);
          } else {
            node.counters().add(GossipCounter.PULLS_FAILED);
          }
        });
  }

  /** This node's digests of those topics that it follows. */
  Digests digests(List<String> topics) {
    List<String> followed = topics.stream().filter(table::follows).toList();
    return new Digests(
        node.members().self().name(), followed, table.digests(followed, this::known));
  }

  List<String> sharedWith(String member) {
    return table.topics().stream().filter(topic -> table.follows(member, topic)).toList();
  }

  boolean known(String owner) {
    GossipPeer peer = node.members().peer(owner);
    return peer != null && peer.state() != Liveness.LEFT;
  }

  /** Notes needs for all that the other member has and this node has not. */
  void compare(Digests theirs) {
    compared.put(theirs.from(), node.timers().nanos());
    topicsCompared.accept(theirs.topics());
    String self = node.members().self().name();
    boolean unknownOwners = false;
    for (Digest digest : theirs.digests()) {
      unknownOwners |= node.members().peer(digest.owner()) == null;
      if (!table.follows(digest.topic())) {
        continue;
      }
      if (digest.owner().equals(self)) {
        ownDigest.accept(digest);
      } else if (known(digest.owner()) && digest.upTo() != RecordStream.UNKNOWN) {
        compare(theirs.from(), digest);
      }
    }
    if (unknownOwners) {
      fetchMembers(living(theirs.from()));
    }
  }

  /**
   * Exchanges full state with a member that has records of unknown owners: gossip about a new
   * member misses another one about once in a hundred thousand times.
   */
  private void fetchMembers(@Nullable GossipPeer by) {
    long now = node.timers().nanos();
    if (by != null
        && (lastMemberExchange == null || now - lastMemberExchange > MEMBER_EXCHANGE_NANOS)) {
      lastMemberExchange = now;
      node.exchange(by);
    }
  }

  private void compare(String from, Digest theirs) {
    RecordStream stream = table.stream(theirs.topic(), theirs.owner());
    Digest ours = stream == null ? null : stream.digest();
    if (ours == null
        || theirs.epoch() > ours.epoch()
        || (theirs.epoch() == ours.epoch() && theirs.upTo() > ours.upTo())) {
      need(theirs.topic(), theirs.owner(), theirs.epoch(), theirs.upTo(), from);
    } else if (theirs.epoch() == ours.epoch()
        && theirs.upTo() == ours.upTo()
        && theirs.whole()
        && ours.whole()
        && (theirs.hash() != ours.hash() || theirs.count() != ours.count())) {
      node.counters().add(GossipCounter.DIGEST_MISMATCHES);
      needAll(theirs.topic(), theirs.owner());
    }
  }

  /** Whether records were compared with the member in the last {@code nanos}. */
  boolean compared(String member, long nanos) {
    Long at = compared.get(member);
    return at != null && node.timers().nanos() - at < nanos;
  }

  /** When records were last compared, by member, in the time of the gossip clock. */
  Map<String, Long> compared() {
    return Map.copyOf(compared);
  }

  void forget(String member) {
    compared.remove(member);
  }
}
