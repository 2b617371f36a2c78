package io.meshd.gossip.records;

import io.meshd.gossip.wire.Bytes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The streams of all topics that this node follows, and who follows which topic. Every node follows
 * the root topic, whose name is empty; its records list the topics of each member. The listener
 * sees only records of living owners; those of others are kept.
 */
final class RecordTable {
  static final String ROOT = "";

  private final String self;
  private final Predicate<String> lives;
  private final RecordListener listener;
  private final FollowListener followListener;
  private final Map<String, Map<String, RecordStream>> topics = new TreeMap<>();

  /** Results of {@link #hash} by topic, until something there changes: each probe carries one. */
  private final Map<String, Long> hashes = new HashMap<>();

  /** Receives which topics members start and stop following, dead members included. */
  interface FollowListener {
    void changed(String member, String topic, @Nullable Bytes value);
  }

  RecordTable(
      String self,
      Predicate<String> lives,
      RecordListener listener,
      FollowListener followListener) {
    this.self = self;
    this.lives = lives;
    this.listener = listener;
    this.followListener = followListener;
    topics.put(ROOT, new TreeMap<>());
  }

  /** Whether this node follows the topic. */
  boolean follows(String topic) {
    return topics.containsKey(topic);
  }

  /** Whether the member follows the topic, as far as this node knows. */
  boolean follows(String member, String topic) {
    if (topic.equals(ROOT)) {
      return true;
    }
    RecordStream root = streams(ROOT).get(member);
    return root != null && root.visible().containsKey(topic);
  }

  void follow(String topic) {
    topics.put(topic, new TreeMap<>());
    hashes.remove(topic);
  }

  void unfollow(String topic) {
    Map<String, RecordStream> streams = topics.get(topic);
    if (streams != null) {
      for (RecordStream stream : List.copyOf(streams.values())) {
        stream.end(stream.epoch(), Long.MAX_VALUE);
      }
      topics.remove(topic);
      hashes.remove(topic);
    }
  }

  /** The followed topics, the root topic included. */
  Set<String> topics() {
    return topics.keySet();
  }

  /** The streams of a followed topic, by owner. */
  Map<String, RecordStream> streams(String topic) {
    return Objects.requireNonNull(topics.get(topic), topic);
  }

  Collection<RecordStream> streams() {
    List<RecordStream> all = new ArrayList<>();
    topics.values().forEach(streams -> all.addAll(streams.values()));
    return all;
  }

  @Nullable RecordStream stream(String topic, String owner) {
    Map<String, RecordStream> streams = topics.get(topic);
    return streams == null ? null : streams.get(owner);
  }

  /** The stream of an owner, created if there is none; the topic must be followed. */
  RecordStream stream(String topic, String owner, long epoch, long upTo) {
    hashes.remove(topic);
    return streams(topic)
        .computeIfAbsent(
            owner, o -> new RecordStream(topic, owner, epoch, upTo, streamListener(topic, owner)));
  }

  private RecordStream.Listener streamListener(String topic, String owner) {
    return new RecordStream.Listener() {
      @Override
      public void changed(String key, @Nullable Bytes value) {
        RecordTable.this.changed(topic, owner, key, value);
      }

      @Override
      public void digestChanged() {
        hashes.remove(topic);
      }

      @Override
      public void complete() {
        if (!owner.equals(self) && lives.test(owner) && !topic.equals(ROOT)) {
          listener.complete(topic, owner);
        }
      }
    };
  }

  private void changed(String topic, String owner, String key, @Nullable Bytes value) {
    if (owner.equals(self)) {
      return;
    }
    if (topic.equals(ROOT)) {
      followListener.changed(owner, key, value);
    }
    if (lives.test(owner)) {
      notifyListener(topic, owner, key, value);
    }
  }

  private void notifyListener(String topic, String owner, String key, @Nullable Bytes value) {
    if (topic.equals(ROOT)) {
      listener.follows(key, owner, value != null);
    } else {
      listener.record(topic, owner, key, value);
    }
  }

  /** Shows the records of an owner that is alive again, or for the first time. */
  void show(String owner) {
    for (RecordStream stream : streamsOf(owner)) {
      stream.visible().forEach((key, value) -> notifyListener(stream.topic(), owner, key, value));
      if (stream.isComplete() && !stream.topic().equals(ROOT)) {
        listener.complete(stream.topic(), owner);
      }
    }
  }

  /** Hides the records of a dead owner from the listener, and keeps them. */
  void hide(String owner) {
    for (RecordStream stream : streamsOf(owner)) {
      stream.visible().keySet().forEach(key -> notifyListener(stream.topic(), owner, key, null));
    }
  }

  /** Removes all streams of an owner. */
  void drop(String owner) {
    topics.values().forEach(streams -> streams.remove(owner));
    forgetHashes();
  }

  /**
   * Combines the digests of a followed topic into the hash that members compare.
   *
   * @param known the owners that count; call {@link #forgetHashes} when they change
   */
  long hash(String topic, Predicate<String> known) {
    Long kept = hashes.get(topic);
    if (kept != null) {
      return kept;
    }
    long hash = 0;
    for (RecordStream stream : streams(topic).values()) {
      if (known.test(stream.owner())) {
        hash ^= hash(stream.digest());
      }
    }
    hashes.put(topic, hash);
    return hash;
  }

  private static long hash(Digest digest) {
    long place = 31L * digest.topic().hashCode() + digest.owner().hashCode();
    long state = RecordStream.mix(digest.epoch() * 31 + digest.upTo()) ^ digest.hash();
    return RecordStream.mix(RecordStream.mix(place) + state);
  }

  void forgetHashes() {
    hashes.clear();
  }

  private List<RecordStream> streamsOf(String owner) {
    return streams().stream().filter(stream -> stream.owner().equals(owner)).toList();
  }

  /** All owners that have a stream. */
  Set<String> owners() {
    Set<String> owners = new TreeSet<>();
    topics.values().forEach(streams -> owners.addAll(streams.keySet()));
    return owners;
  }

  /** Digests of the wanted topics that this node follows, for known owners. */
  List<Digest> digests(Collection<String> wanted, Predicate<String> known) {
    List<Digest> digests = new ArrayList<>();
    for (String topic : wanted) {
      Map<String, RecordStream> streams = topics.get(topic);
      if (streams != null) {
        streams.values().stream()
            .filter(stream -> known.test(stream.owner()))
            .forEach(stream -> digests.add(stream.digest()));
      }
    }
    return digests;
  }
}
