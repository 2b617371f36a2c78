package io.meshd.daemon.network.floating;

import org.jspecify.annotations.Nullable;

/**
 * What a node tells the others about a floating address. In gossip it is the text {@code ROLE COST
 * MAC [HEARS]}; further words come from newer versions and are ignored.
 *
 * @param cost 2 for each port that the node does not serve, plus 1 if it is drained
 * @param mac of the node's link in the address's subnet; {@code -} without one
 * @param hears the MAC from which a standby node gets responses for the address; null without one
 */
record Claim(Role role, int cost, String mac, @Nullable String hears) {

  /** The names are sent to other nodes. */
  enum Role {
    /** Cannot hold the address. */
    UNABLE,
    STANDBY,
    HOLDING,
    /** Has the address, accepts no new connections, and waits for the open ones. */
    FINISHING,
    /** Has the address, and waits for a standby node to take it. */
    LEAVING;

    boolean hasAddress() {
      return this != UNABLE && this != STANDBY;
    }

    boolean handsOver() {
      return this == FINISHING || this == LEAVING;
    }
  }

  String text() {
    return role + " " + cost + " " + mac + (hears == null ? "" : " " + hears);
  }

  /** Null for a text that this version cannot read. */
  static @Nullable Claim parse(String text) {
    String[] words = text.split(" ", -1);
    try {
      return words.length < 3
          ? null
          : new Claim(
              Role.valueOf(words[0]),
              Integer.parseInt(words[1]),
              words[2],
              words.length > 3 && words[3].contains(":") ? words[3] : null);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
