package io.meshd.gossip.records;

import io.meshd.gossip.membership.GossipPeer;
import io.meshd.gossip.membership.Timing;
import io.meshd.gossip.protocol.GossipCounter;
import io.meshd.gossip.protocol.GossipNode;
import io.meshd.gossip.protocol.PayloadDelegate;
import io.meshd.gossip.protocol.TokenBucket;
import io.meshd.gossip.records.RecordMessage.Delta;
import io.meshd.gossip.records.RecordMessage.Digests;
import io.meshd.gossip.records.RecordMessage.Entry;
import io.meshd.gossip.records.RecordMessage.Pull;
import io.meshd.gossip.records.RecordMessage.Snapshot;
import io.meshd.gossip.records.RecordMessage.Snapshots;
import io.meshd.gossip.records.RecordMessage.Summary;
import io.meshd.gossip.records.RecordMessage.Want;
import io.meshd.gossip.spi.Timers.Timer;
import io.meshd.gossip.wire.Bytes;
import io.meshd.gossip.wire.PushPull.Liveness;
import io.meshd.gossip.wire.WireException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Replicates records between members. A change reaches a member in four ways, each for what the
 * ones before it missed:
 *
 * <ol>
 *   <li>it is gossiped to the members that follow its topic;
 *   <li>a member that finds a gap in the numbers of an owner's changes pulls them over a stream;
 *   <li>packets carry a hash of the records that two members share; when it differs they compare
 *       digests;
 *   <li>each exchange of full state carries all digests, and who follows which topic.
 * </ol>
 *
 * <p>Runs on the gossip thread. This class has a method for each kind of message; {@link
 * RecordTable}, {@link RecordBroadcasts} and {@link RecordSync} do the work.
 */
public class RecordReplicator implements PayloadDelegate {
  private static final long SECOND_NANOS = 1_000_000_000L;

  /** Interval between two hashes sent to the same member. */
  private static final long SUMMARY_NANOS = 2 * SECOND_NANOS;

  /** Shortest time between two comparisons with a member that differing hashes cause. */
  private static final long COMPARE_NANOS = SECOND_NANOS;

  /**
   * Shortest time between two such comparisons with any members while changes are gossiped: hashes
   * differ all the time then, and a comparison costs far more than a packet.
   */
  private static final Duration BUSY_COMPARE_INTERVAL = Duration.ofSeconds(5);

  /** Interval of {@link #check} while a topic or an owner is new, and while none is. */
  private static final long CHECK_NANOS = SECOND_NANOS / 2;

  private static final long IDLE_CHECK_NANOS = 5 * SECOND_NANOS;

  private static final int SUMMARY_BYTES = 160;

  /** Larger changes are pulled over a stream. */
  private static final int MAX_GOSSIPED_BYTES = 1_000;

  /** Time for which records are kept of an owner that is not a member yet. */
  private static final long UNKNOWN_OWNER_NANOS = 60 * SECOND_NANOS;

  private static final int MAX_UNKNOWN_OWNERS = 1024;
  private static final long MAX_ANSWER_BYTES = 4L << 20;
  private static final int MAX_PENDING_COMPARISONS = 4;

  private final GossipNode node;
  private final Timing timing;
  private final RecordTable table;
  private final OwnRecords own;
  private final RecordBroadcasts broadcasts;
  private final RecordSync sync;
  private final TokenBucket busyComparisons;
  private final Map<String, Long> lastSummaries = new HashMap<>();
  private final Map<String, Long> unknownOwners = new TreeMap<>();
  private final Set<String> pendingComparisons = new TreeSet<>();

  /** Followed topics for which no other member's digests were compared yet. */
  private final Set<String> uncomparedTopics = new TreeSet<>();

  private @Nullable Timer nextCheck;
  private boolean checkSoon;

  /**
   * Creates the records of a node.
   *
   * @param epoch number of this run of the node, higher than in every run before
   */
  public RecordReplicator(GossipNode node, Timing timing, long epoch, RecordListener listener) {
    this.node = node;
    this.timing = timing;
    busyComparisons = new TokenBucket(1, BUSY_COMPARE_INTERVAL, node.timers().nanos());
    String self = node.members().self().name();
    table = new RecordTable(self, this::lives, listener, this::followChanged);
    own = new OwnRecords(self, epoch, table, this::broadcast);
    broadcasts = new RecordBroadcasts(node, table);
    sync =
        new RecordSync(
            node,
            table,
            this::snapshot,
            this::ownDigest,
            topics -> topics.forEach(uncomparedTopics::remove));
  }

  private boolean lives(String owner) {
    GossipPeer peer = node.members().peer(owner);
    return peer != null && peer.lives();
  }

  @Override
  public void start() {
    own.start();
    check();
  }

  private void check() {
    if (!node.running()) {
      return;
    }
    long now = node.timers().nanos();
    for (String owner : table.owners()) {
      if (node.members().peer(owner) != null) {
        unknownOwners.remove(owner);
      } else if (now - unknownOwners.computeIfAbsent(owner, o -> now) > UNKNOWN_OWNER_NANOS) {
        unknownOwners.remove(owner);
        table.drop(owner);
      }
    }
    boolean comparing = false;
    for (String topic : uncomparedTopics) {
      comparing |= compareWithFollower(topic);
    }
    checkSoon = comparing || !unknownOwners.isEmpty();
    nextCheck = node.timers().after(checkSoon ? CHECK_NANOS : IDLE_CHECK_NANOS, this::check);
  }

  /** Brings the next check forward: a topic is new, or an owner is no known member. */
  private void checkSoon() {
    if (!checkSoon && nextCheck != null) {
      checkSoon = true;
      nextCheck.cancel();
      nextCheck = node.timers().after(CHECK_NANOS, this::check);
    }
  }

  /** Returns false if no other living member follows the topic. */
  private boolean compareWithFollower(String topic) {
    List<GossipPeer> follower = node.sample(1, peer -> table.follows(peer.name(), topic));
    follower.forEach(sync::compare);
    return !follower.isEmpty();
  }

  /** Starts to follow a topic and fetches its records. */
  public void follow(String topic) {
    requireName("a topic", topic);
    if (!table.follows(topic)) {
      own.follow(topic);
      uncomparedTopics.add(topic);
      if (node.running()) {
        compareWithFollower(topic);
        checkSoon();
      }
    }
  }

  /** Stops following a topic, and withdraws all that this node published there. */
  public void unfollow(String topic) {
    if (!topic.isEmpty() && table.follows(topic)) {
      own.unfollow(topic);
      uncomparedTopics.remove(topic);
    }
  }

  /**
   * Publishes a record, or a new value of it.
   *
   * @param topic must be followed
   * @throws IllegalArgumentException when the topic is not followed, a name has more than 255 bytes
   *     of UTF-8 or the value more than 64 KiB
   */
  public void publish(String topic, String key, Bytes value) {
    requireName("a topic", topic);
    requireName("a key", key);
    if (value.length() > RecordCodec.MAX_VALUE_BYTES) {
      throw new IllegalArgumentException(
          "a record must be at most "
              + RecordCodec.MAX_VALUE_BYTES
              + " bytes, not "
              + value.length());
    }
    own.publish(topic, key, value);
  }

  /** Withdraws a record; does nothing when it is not published. */
  public void withdraw(String topic, String key) {
    requireName("a topic", topic);
    own.withdraw(topic, key);
  }

  private static void requireName(String what, String name) {
    int bytes = name.getBytes(StandardCharsets.UTF_8).length;
    if (bytes == 0 || bytes > RecordCodec.MAX_NAME_BYTES) {
      throw new IllegalArgumentException(
          what + " must be 1 to " + RecordCodec.MAX_NAME_BYTES + " bytes, not " + bytes);
    }
  }

  private void broadcast(Delta delta) {
    broadcasts.add(key(delta), withoutLargeValue(delta), true);
  }

  private static RecordBroadcasts.RecordKey key(Delta delta) {
    return new RecordBroadcasts.RecordKey(delta.topic(), delta.owner(), delta.key());
  }

  private static Delta withoutLargeValue(Delta delta) {
    Bytes value = delta.value();
    return value == null || value.length() + delta.key().length() <= MAX_GOSSIPED_BYTES
        ? delta
        : new Delta(
            delta.topic(),
            delta.owner(),
            delta.epoch(),
            delta.number(),
            delta.before(),
            delta.key(),
            null,
            false);
  }

  // Messages from packets.

  @Override
  public void message(Bytes payload) {
    try {
      switch (RecordCodec.decode(payload)) {
        case Delta delta -> delta(delta);
        case Summary summary -> summary(summary);
        case Snapshots _, Digests _, Pull _ -> count(GossipCounter.BAD_PAYLOADS);
      }
    } catch (WireException e) {
      count(GossipCounter.BAD_PAYLOADS);
    }
  }

  private void count(GossipCounter counter) {
    node.counters().add(counter);
  }

  private void delta(Delta delta) {
    if (delta.owner().equals(node.members().self().name())) {
      raiseEpochIfBehind(delta.epoch(), delta.number());
      return;
    }
    if (!table.follows(delta.topic())) {
      count(GossipCounter.RECORDS_NOT_SUBSCRIBED);
      return;
    }
    GossipPeer owner = node.members().peer(delta.owner());
    boolean tooMany =
        owner == null
            && !unknownOwners.containsKey(delta.owner())
            && unknownOwners.size() >= MAX_UNKNOWN_OWNERS;
    if (tooMany || (owner != null && owner.state() == Liveness.LEFT)) {
      count(GossipCounter.RECORDS_OF_AN_OLDER_RUN);
      return;
    }
    if (owner == null) {
      unknownOwners.putIfAbsent(delta.owner(), node.timers().nanos());
      checkSoon();
    }
    long upTo = delta.before() == 0 ? 0 : RecordStream.UNKNOWN;
    RecordStream stream = table.stream(delta.topic(), delta.owner(), delta.epoch(), upTo);
    switch (stream.apply(delta)) {
      case OLDER_RUN -> count(GossipCounter.RECORDS_OF_AN_OLDER_RUN);
      case KNOWN -> count(GossipCounter.RECORDS_KNOWN);
      case APPLIED -> {
        count(GossipCounter.RECORDS_APPLIED);
        broadcasts.add(key(delta), delta, false);
        followedNow(delta);
        followsChanged(stream);
        if (!stream.whole()) {
          count(GossipCounter.RECORD_GAPS);
          sync.need(delta.topic(), delta.owner(), delta.epoch(), stream.newest(), null);
        }
      }
    }
  }

  private void raiseEpochIfBehind(long epoch, long number) {
    if (own.isAheadOfOwn(epoch, number)) {
      count(GossipCounter.OUTBID);
      own.startRunAbove(epoch);
    }
  }

  private void ownDigest(Digest digest) {
    raiseEpochIfBehind(digest.epoch(), digest.upTo());
  }

  /** A member that just started to follow a topic has published nothing there yet. */
  private void followedNow(Delta delta) {
    Bytes value = delta.value();
    if (delta.topic().equals(RecordTable.ROOT)
        && value != null
        && value.isEmpty()
        && table.follows(delta.key())) {
      table.stream(delta.key(), delta.owner(), delta.epoch(), delta.number());
    }
  }

  /** Checks all topics of a member: a new run may follow topics that the last one followed. */
  private void followsChanged(RecordStream stream) {
    if (stream.topic().equals(RecordTable.ROOT)) {
      Map.copyOf(stream.visible())
          .forEach((topic, value) -> followChanged(stream.owner(), topic, value));
    }
  }

  /** Fetches a member's stream when it starts to follow a topic, and ends it when it stops. */
  private void followChanged(String member, String topic, @Nullable Bytes value) {
    RecordStream root = table.stream(RecordTable.ROOT, member);
    if (root == null || !table.follows(topic)) {
      return;
    }
    RecordStream stream = table.stream(topic, member);
    if (value == null) {
      if (stream != null) {
        stream.end(root.epoch(), root.newest());
      }
      return;
    }
    if (uncomparedTopics.contains(topic)) {
      checkSoon();
    }
    long since = numberOf(root, topic);
    // The comparison for a new topic fetches the streams of all its followers in one request.
    if (!uncomparedTopics.contains(topic) && (stream == null || stream.epoch() < root.epoch())) {
      sync.need(topic, member, root.epoch(), since, null);
    }
  }

  private static long numberOf(RecordStream root, String topic) {
    return root.entries().stream()
        .filter(entry -> entry.key().equals(topic))
        .mapToLong(Entry::number)
        .findFirst()
        .orElse(0);
  }

  // Hashes of shared records.

  private void summary(Summary summary) {
    GossipPeer peer = node.members().peer(summary.from());
    if (peer == null
        || !peer.lives()
        || peer == node.members().self()
        || pendingComparisons.size() >= MAX_PENDING_COMPARISONS
        || sync.compared(summary.from(), COMPARE_NANOS)
        || pendingComparisons.contains(summary.from())
        || (hasBroadcasts() && !busyComparisons.tryTake(node.timers().nanos()))
        || summary.hash() == hash(summary.from())) {
      return;
    }
    pendingComparisons.add(summary.from());
    // Changes that are still under way would make the hashes differ, so the comparison waits.
    long wait = SECOND_NANOS / 2 + node.random().nextLong(SECOND_NANOS / 2);
    node.timers()
        .after(
            wait,
            () -> {
              pendingComparisons.remove(summary.from());
              if (peer.lives() && node.running()) {
                sync.compare(peer);
              }
            });
  }

  private long hash(String member) {
    long hash = 0;
    for (String topic : table.topics()) {
      if (table.follows(member, topic)) {
        hash ^= table.hash(topic, sync::known);
      }
    }
    return hash;
  }

  // Messages for packets.

  @Override
  public boolean hasBroadcasts() {
    return broadcasts.depth() > 0;
  }

  @Override
  public Set<GossipPeer> recipients() {
    return broadcasts.recipients();
  }

  @Override
  public void fill(GossipPeer peer, int room, int maxMessages, List<byte[]> messages) {
    int left = room;
    if (hasBroadcasts()) {
      int retransmits = timing.retransmits(node.members().living());
      left = broadcasts.fill(peer, room, retransmits, maxMessages, messages);
    }
    long now = node.timers().nanos();
    if (!messages.isEmpty()
        && messages.size() < maxMessages
        && left >= SUMMARY_BYTES
        && now - lastSummaries.getOrDefault(peer.name(), now - SUMMARY_NANOS) >= SUMMARY_NANOS) {
      lastSummaries.put(peer.name(), now);
      String self = node.members().self().name();
      Summary summary = new Summary(self, hash(peer.name()));
      messages.add(GossipNode.packetMessage(RecordCodec.encode(summary)));
    }
  }

  // Messages over streams.

  @Override
  public Bytes state() {
    return RecordCodec.encode(sync.digests(List.copyOf(table.topics())));
  }

  @Override
  public void merge(Bytes state) {
    try {
      if (RecordCodec.decode(state) instanceof Digests digests) {
        sync.compare(digests);
      }
    } catch (WireException e) {
      count(GossipCounter.BAD_PAYLOADS);
    }
  }

  @Override
  public @Nullable Bytes request(Bytes payload) {
    try {
      return switch (RecordCodec.decode(payload)) {
        case Digests digests -> {
          Digests ours = sync.digests(digests.topics());
          sync.compare(digests);
          yield RecordCodec.encode(ours);
        }
        case Pull pull -> RecordCodec.encode(answer(pull));
        case Delta _, Snapshots _, Summary _ -> null;
      };
    } catch (WireException e) {
      count(GossipCounter.BAD_PAYLOADS);
      return null;
    }
  }

  private Snapshots answer(Pull pull) {
    List<Snapshot> snapshots = new ArrayList<>();
    long bytes = 0;
    for (Want want : pull.wants()) {
      RecordStream stream = table.stream(want.topic(), want.owner());
      if (stream == null || stream.upTo() == RecordStream.UNKNOWN || bytes > MAX_ANSWER_BYTES) {
        continue;
      }
      Snapshot snapshot = stream.snapshot(want.epoch(), want.since());
      for (Entry entry : snapshot.entries()) {
        Bytes value = entry.value();
        bytes += entry.key().length() + 8L + (value == null ? 0 : value.length());
      }
      snapshots.add(snapshot);
    }
    return new Snapshots(snapshots);
  }

  private void snapshot(Snapshot snapshot) {
    if (snapshot.owner().equals(node.members().self().name())
        || !table.follows(snapshot.topic())
        || !sync.known(snapshot.owner())) {
      return;
    }
    RecordStream stream =
        table.stream(snapshot.topic(), snapshot.owner(), snapshot.epoch(), RecordStream.UNKNOWN);
    if (stream.apply(snapshot)) {
      sync.snapshotApplied(snapshot.topic(), snapshot.owner());
      followsChanged(stream);
    } else {
      sync.needAll(snapshot.topic(), snapshot.owner());
    }
  }

  // Changes of members.

  @Override
  public void changed(GossipPeer peer, Liveness before) {
    table.forgetHashes();
    boolean lived = before == Liveness.ALIVE || before == Liveness.SUSPECT;
    if (peer.lives() && !lived) {
      table.show(peer.name());
      compareSoon(peer);
    } else if (!peer.lives() && lived) {
      table.hide(peer.name());
    }
    if (peer.state() == Liveness.LEFT) {
      table.drop(peer.name());
    }
  }

  /** Compares records with a member that is new or back; of all members about three do so. */
  private void compareSoon(GossipPeer peer) {
    boolean mine = node.random().nextInt(Math.max(1, node.members().living())) < 3;
    if (mine && GossipNode.runsMeshd(peer)) {
      node.timers()
          .after(
              node.random().nextLong(SECOND_NANOS / 2),
              () -> {
                if (node.running() && peer.lives()) {
                  sync.compare(peer);
                }
              });
    }
  }

  @Override
  public void forgotten(GossipPeer peer) {
    table.drop(peer.name());
    sync.forget(peer.name());
    lastSummaries.remove(peer.name());
  }

  // Status.

  /** The records that this node knows of an owner in a topic, whether the owner lives or not. */
  public Map<String, Bytes> records(String topic, String owner) {
    RecordStream stream = table.stream(topic, owner);
    return stream == null ? Map.of() : Map.copyOf(stream.visible());
  }

  /** The known streams, by topic and owner. */
  public List<Digest> streams() {
    return table.streams().stream().map(RecordStream::digest).toList();
  }

  /** When records were last compared, by member, in the time of the gossip clock. */
  public Map<String, Long> compared() {
    return sync.compared();
  }

  /** Number of changes that wait to be gossiped. */
  public int depth() {
    return broadcasts.depth();
  }

  /** Epoch of this run; higher than the given one if another member knew a later run. */
  public long epoch() {
    return own.epoch();
  }
}
