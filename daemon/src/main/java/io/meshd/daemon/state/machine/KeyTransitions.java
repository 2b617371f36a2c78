package io.meshd.daemon.state.machine;

import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.KeyRotation;
import io.meshd.daemon.state.KeyRotation.Step;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.format.Command;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Applies the steps of a {@link KeyRotation}: new keys for gossip and encrypted networks. */
final class KeyTransitions {
  private static final int KEY_BYTES = 32;

  private KeyTransitions() {}

  /** Starts a rotation, unless one is under way. */
  static String request(Draft draft, Command.RequestKeyRotation command) {
    ClusterRecord cluster = draft.requireCluster();
    if (cluster.keyRotation() == null) {
      ClusterRecord.Edit edit = cluster.new Edit();
      edit.keyRotation = new KeyRotation(Step.WANTED, command.at(), false, false);
      draft.cluster = edit.buildKeys(draft);
    }
    return cluster.id();
  }

  /** Starts a rotation that drops all keys which a removed node knows. */
  static void nodeRemoved(Draft draft) {
    ClusterRecord.Edit edit = draft.requireCluster().new Edit();
    KeyRotation now = edit.keyRotation;
    boolean hasNewKeys = now != null && now.step() != Step.WANTED;
    edit.keyRotation =
        now == null || !hasNewKeys
            ? new KeyRotation(Step.WANTED, draft.at(), true, false)
            : new KeyRotation(now.step(), now.since(), true, true);
    draft.cluster = edit.buildKeys(draft);
  }

  /** Takes the next step of the rotation, or puts a first key into each empty ring. */
  static String advance(Draft draft, Command.AdvanceKeyRotation command) {
    ClusterRecord cluster = draft.requireCluster();
    Refusal.requireSameVersion(command.version(), cluster.keysVersion());
    ClusterRecord.Edit edit = cluster.new Edit();
    KeyRotation now = cluster.keyRotation();
    if (cluster.gossipKeys().isEmpty() || cluster.dataKeys().isEmpty()) {
      String gossip = checked(command.gossipKey());
      String data = checked(command.dataKey());
      edit.gossipKeys = cluster.gossipKeys().isEmpty() ? List.of(gossip) : cluster.gossipKeys();
      edit.dataKeys = cluster.dataKeys().isEmpty() ? List.of(data) : cluster.dataKeys();
    } else if (now == null) {
      throw Refusal.precondition("no key rotation is in progress");
    } else {
      step(edit, now, command);
    }
    draft.cluster = edit.buildKeys(draft);
    return cluster.id();
  }

  private static void step(
      ClusterRecord.Edit edit, KeyRotation now, Command.AdvanceKeyRotation command) {
    switch (now.step()) {
      case WANTED -> {
        edit.gossipKeys = withReadableKey(edit.gossipKeys, checked(command.gossipKey()));
        edit.dataKeys = withReadableKey(edit.dataKeys, checked(command.dataKey()));
        edit.keyRotation = new KeyRotation(Step.READABLE, command.at(), now.forget(), now.again());
      }
      case READABLE -> {
        edit.gossipKeys = withNextKeySending(edit.gossipKeys);
        edit.dataKeys = withNextKeySending(edit.dataKeys);
        edit.keysRotatedAt = command.at();
        edit.keyRotation = new KeyRotation(Step.SENDING, command.at(), now.forget(), now.again());
      }
      case SENDING -> {
        if (now.forget()) {
          edit.gossipKeys = edit.gossipKeys.subList(0, 1);
          edit.dataKeys = edit.dataKeys.subList(0, 1);
        }
        edit.keyRotation =
            now.again() ? new KeyRotation(Step.WANTED, command.at(), true, false) : null;
      }
    }
  }

  /** Inserts the new key after the sending key, and keeps only the newest of the older keys. */
  private static List<String> withReadableKey(List<String> ring, String key) {
    if (ring.contains(key)) {
      throw Refusal.invalid("invalid key: it is already in the keyring");
    }
    List<String> next = new ArrayList<>(ring);
    next.add(1, key);
    return next.subList(0, Math.min(next.size(), ClusterRecord.MAX_KEYS));
  }

  private static List<String> withNextKeySending(List<String> ring) {
    return List.of(ring.get(1), ring.get(0));
  }

  /** Checks a key's form. The refusal does not quote the key, because refusals are logged. */
  private static String checked(@Nullable String key) {
    try {
      if (key != null && Base64.getDecoder().decode(key).length == KEY_BYTES) {
        return key;
      }
    } catch (IllegalArgumentException _) {
      // refused below
    }
    throw Refusal.invalid("invalid key: it must be " + KEY_BYTES + " bytes, base64-encoded");
  }
}
