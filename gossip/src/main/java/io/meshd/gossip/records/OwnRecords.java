package io.meshd.gossip.records;

import io.meshd.gossip.records.RecordMessage.Delta;
import io.meshd.gossip.records.RecordMessage.Entry;
import io.meshd.gossip.wire.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The records that this node publishes, and their version numbers. Records published before {@link
 * #start} are not broadcast one by one; other members fetch them in one piece.
 */
final class OwnRecords {
  /** Value in the root topic: the topic already has records to fetch. */
  private static final Bytes FETCH = Bytes.of((byte) 1);

  private final String self;
  private final RecordTable table;
  private final Consumer<Delta> broadcast;
  private long epoch;
  private long last;
  private boolean started;

  OwnRecords(String self, long epoch, RecordTable table, Consumer<Delta> broadcast) {
    this.self = self;
    this.epoch = epoch;
    this.table = table;
    this.broadcast = broadcast;
    table.stream(RecordTable.ROOT, self, epoch, 0);
  }

  /** Starts to broadcast changes, beginning with the topics that this node follows. */
  void start() {
    for (String topic : List.copyOf(table.topics())) {
      if (!topic.equals(RecordTable.ROOT) && stream(topic).visible().isEmpty()) {
        // An empty topic need not be fetched.
        change(RecordTable.ROOT, topic, Bytes.EMPTY);
        table.streams(topic).remove(self);
        table.stream(topic, self, epoch, last);
      }
    }
    started = true;
    broadcastFollowedTopics();
  }

  private void broadcastFollowedTopics() {
    long before = 0;
    List<Entry> entries = new ArrayList<>(stream(RecordTable.ROOT).entries());
    entries.sort((a, b) -> Long.compare(a.number(), b.number()));
    for (Entry entry : entries) {
      broadcast.accept(
          new Delta(
              RecordTable.ROOT,
              self,
              epoch,
              entry.number(),
              before,
              entry.key(),
              entry.value(),
              true));
      before = entry.number();
    }
  }

  void follow(String topic) {
    table.follow(topic);
    change(RecordTable.ROOT, topic, started ? Bytes.EMPTY : FETCH);
    table.stream(topic, self, epoch, last);
  }

  void unfollow(String topic) {
    table.unfollow(topic);
    change(RecordTable.ROOT, topic, null);
  }

  /** Publishes a record, unless it has that value already. */
  void publish(String topic, String key, Bytes value) {
    if (!Objects.equals(stream(topic).visible().get(key), value)) {
      change(topic, key, value);
    }
  }

  void withdraw(String topic, String key) {
    if (stream(topic).visible().containsKey(key)) {
      change(topic, key, null);
    }
  }

  private void change(String topic, String key, @Nullable Bytes value) {
    RecordStream stream = stream(topic);
    Delta delta = new Delta(topic, self, epoch, ++last, stream.upTo(), key, value, true);
    stream.apply(delta);
    if (started) {
      broadcast.accept(delta);
    }
  }

  private RecordStream stream(String topic) {
    RecordStream stream = table.stream(topic, self);
    if (stream == null) {
      throw new IllegalArgumentException("not subscribed to topic \"" + topic + "\"");
    }
    return stream;
  }

  /** Whether another member has a version that this run did not write. */
  boolean isAheadOfOwn(long theirEpoch, long theirNumber) {
    return theirEpoch > epoch || (theirEpoch == epoch && theirNumber > last);
  }

  /** Starts a new run above an epoch that another member knows, and publishes everything again. */
  void startRunAbove(long theirEpoch) {
    Map<String, Map<String, Bytes>> all = new TreeMap<>();
    for (String topic : table.topics()) {
      all.put(topic, new TreeMap<>(stream(topic).visible()));
    }
    epoch = theirEpoch + 1;
    last = 0;
    boolean wasStarted = started;
    started = false;
    for (String topic : all.keySet()) {
      table.streams(topic).remove(self);
    }
    table.stream(RecordTable.ROOT, self, epoch, 0);
    for (String topic : all.keySet()) {
      if (!topic.equals(RecordTable.ROOT)) {
        change(RecordTable.ROOT, topic, FETCH);
        table.stream(topic, self, epoch, last);
      }
    }
    all.forEach(
        (topic, records) -> {
          if (!topic.equals(RecordTable.ROOT)) {
            records.forEach((key, value) -> change(topic, key, value));
          }
        });
    started = wasStarted;
    if (started) {
      broadcastFollowedTopics();
    }
  }

  long epoch() {
    return epoch;
  }
}
