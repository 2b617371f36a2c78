package io.meshd.daemon.network.floating;

import io.meshd.daemon.network.floating.Claim.Role;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The other nodes' claims for one address, from gossip and from the address's link. Has no clock
 * and no socket. Not thread-safe.
 *
 * <p>Gossip cannot tell a holder that is cut off whether the other nodes are dead or could serve.
 * So that holder broadcasts its claim on the link, and the best nodes that have lost it respond
 * with theirs. A message is {@code meshd ADDRESS NODE CUT_OFF CLAIM}. Like ARP it is not
 * authenticated, so it counts only for a node that is lost.
 */
final class Candidates {
  // Times, in ticks.
  private static final int INTERVAL = 4;
  private static final int LIFETIME = 10;

  private final String prefix;
  private final String self;
  private final Map<String, Heard> onLink = new HashMap<>();
  private Contact contact = new Contact(Set.of(), 1);
  private long now;
  private long sentAt = -LIFETIME;
  private String sent = "";

  private record Heard(Claim claim, boolean cutOff, long tick) {}

  Candidates(String address, String self) {
    this.prefix = "meshd " + address + " ";
    this.self = self;
  }

  /** Begins a tick, with the messages that have arrived since the last one. */
  void tick(Contact newest, List<String> messages) {
    now++;
    contact = newest;
    for (String message : messages) {
      String[] words = message.split(" ", 5);
      Claim claim = message.startsWith(prefix) && words.length == 5 ? Claim.parse(words[4]) : null;
      if (claim != null) {
        onLink.put(words[2], new Heard(claim, Boolean.parseBoolean(words[3]), now));
      }
    }
    onLink.keySet().retainAll(contact.lost());
    onLink.values().removeIf(heard -> now - heard.tick >= LIFETIME);
  }

  /**
   * The current claims by node ID, each with its {@link #weight} as the cost. Nodes that reach each
   * other count as equally cut off, so the loss of other nodes moves no address between them.
   */
  Map<String, Claim> claims(Map<String, Claim> gossip, int ports) {
    Map<String, Claim> all = new HashMap<>();
    gossip.forEach((id, claim) -> all.put(id, weighted(claim, contact.cutOff(), ports)));
    if (contact.cutOff()) {
      // Gossip takes long to suspect many nodes, and shows their old claims meanwhile.
      all.keySet().removeAll(contact.lost());
    }
    onLink.forEach((id, heard) -> all.put(id, weighted(heard.claim, heard.cutOff, ports)));
    return all;
  }

  private static Claim weighted(Claim claim, boolean cutOff, int ports) {
    return new Claim(claim.role(), weight(claim.cost(), cutOff, ports), claim.mac(), claim.hears());
  }

  /**
   * Orders nodes by unserved ports, then by being cut off, then by being drained. Being cut off
   * makes no difference between nodes that serve nothing.
   */
  static int weight(int cost, boolean cutOff, int ports) {
    int unserved = cost / 2;
    return 4 * unserved + (cutOff && unserved < ports ? 2 : 0) + cost % 2;
  }

  /** The message to broadcast at this tick, or null. {@code rank}: among the standby nodes. */
  @Nullable String message(Claim own, int rank) {
    boolean asked =
        onLink.values().stream().anyMatch(heard -> heard.cutOff && heard.claim.role().hasAddress());
    boolean needed =
        own.role().hasAddress()
            ? (asked || contact.cutOff())
            : (asked && own.role() == Role.STANDBY && rank < Election.PROBERS);
    String text = prefix + self + " " + contact.cutOff() + " " + own.text();
    boolean outdated = now - sentAt < LIFETIME && !text.equals(sent);
    if (!outdated && !(needed && now - sentAt >= INTERVAL)) {
      return null;
    }
    sentAt = now;
    sent = text;
    return text;
  }
}
