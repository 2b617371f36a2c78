package io.meshd.daemon.network.floating;

import io.meshd.daemon.network.floating.Claim.Role;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One node's decisions for one address, for as long as its link is up: feeds the {@link Election}
 * with the {@link Candidates}, and says what to send. Has no clock and no socket. Not thread-safe.
 *
 * <p>A new link may have a carrier before the switch forwards its frames. So until the node has
 * heard a holder there, it believes gossip rather than the silence, for {@link
 * Election#PORT_DELAY}.
 *
 * <p>A node that is cut off and serves nothing takes no address by itself.
 */
final class Participant {
  // Times, in ticks.
  private static final int MINORITY_MEMORY = 40;

  private final String address;
  private final String self;
  private final String mac;
  private final Candidates candidates;
  private Election election = Election.START;
  private Claim claim;
  private int unproven = Election.PORT_DELAY;
  private int minority;

  private boolean waitsForLink;
  private boolean mayHaveRival;

  /**
   * What a node knows at a tick, apart from its link.
   *
   * @param gossip the claims of the other live nodes, by node ID
   * @param unserved how many of the address's {@code ports} are not bound here or reach no task
   * @param retiring whether the daemon stops, constraints exclude the node, or it cannot filter the
   *     address
   */
  record Situation(
      Contact contact,
      Map<String, Claim> gossip,
      int ports,
      int unserved,
      boolean drained,
      boolean retiring) {
    int cost() {
      return 2 * unserved + (drained ? 1 : 0);
    }
  }

  /** What to send at a tick. {@code message}: of {@link Candidates}. */
  record Output(boolean announce, boolean probe, @Nullable String message) {}

  Participant(String address, String self, String mac) {
    this.address = address;
    this.self = self;
    this.mac = mac;
    candidates = new Candidates(address, self);
    claim = new Claim(Role.UNABLE, 0, mac, null);
  }

  /** Makes one step. {@link Election.View} describes the last three parameters. */
  Output tick(
      Situation now, List<String> messages, @Nullable String heard, boolean present, boolean idle) {
    candidates.tick(now.contact, messages);
    Map<String, Claim> others = candidates.claims(now.gossip, now.ports);
    List<Role> roles = others.values().stream().map(Claim::role).toList();
    boolean cutOff = now.contact.cutOff();
    boolean useless = cutOff && now.unserved == now.ports;
    minority = cutOff ? MINORITY_MEMORY : Math.max(0, minority - 1);

    unproven = heard != null ? 0 : Math.max(0, unproven - 1);
    waitsForLink =
        unproven > 0 && !present && !now.retiring && roles.stream().anyMatch(Role::hasAddress);

    boolean hadRival = mayHaveRival;
    mayHaveRival = cutOff || roles.contains(Role.HOLDING);
    if (hadRival && !mayHaveRival) {
      election = election.announceAgain(); // clients may have learned another MAC meanwhile
    }
    Election.View view =
        new Election.View(
            address,
            self,
            mac,
            Candidates.weight(now.cost(), cutOff, now.ports),
            others,
            heard,
            present,
            idle,
            minority > 0,
            waitsForLink || (useless && !roles.contains(Role.LEAVING)),
            now.retiring);
    election = election.next(view);
    claim =
        new Claim(waitsForLink ? Role.UNABLE : election.role(), now.cost(), mac, election.hears());
    return new Output(
        election.announces(),
        waitsForLink ? unproven % 4 == 3 : election.probes(view),
        candidates.message(claim, view.rank()));
  }

  Claim claim() {
    return claim;
  }

  /** The MAC of another machine that has claimed the address lately, or null. */
  @Nullable String rival() {
    return election.rival();
  }

  /** Whether another node has the address, but has not responded on this link yet. */
  boolean waitsForLink() {
    return waitsForLink;
  }
}
