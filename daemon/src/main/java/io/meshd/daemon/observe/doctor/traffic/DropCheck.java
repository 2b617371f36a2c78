package io.meshd.daemon.observe.doctor.traffic;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Reports frames that are dropped because of a fault of the nodes or the network between them, now
 * or earlier. Frames that are dropped because tasks send them wrongly are no finding.
 */
public record DropCheck(Supplier<Map<String, Long>> counters) implements Check {
  private static final long WATCH_MILLIS = 1000;

  private static final String STRAY_PROBE = "dropped.stray_probe";

  /** A few of these come whenever a node joins, and mean nothing. */
  private static final int FEW = 2;

  private static final int FEW_A_MINUTE = 30;

  private static final String KEY_FIX =
      "compare `meshctl gossip keys` and the state version (metric meshd_state_version)"
          + " across the nodes";
  private static final String FOREIGN_SENDER_FIX =
      "find the host outside the swarm that sends VXLAN to this node, and block it";
  private static final String UNKNOWN_SOURCE_FIX =
      "find the sender with `meshctl flows --dropped`: repair it if it is a node that is Down, whose replaced tasks still send; block it if it is outside the swarm";

  /** What each counter means, and how to fix it. */
  private static final Map<String, Meaning> MEANINGS =
      new TreeMap<>(
          Map.ofEntries(
              entry(
                  "dropped.unknown_vtep",
                  "VXLAN packets arrive from an address that no node advertises",
                  "disable NAT between the nodes, or rejoin with the correct"
                      + " --advertise-addr or --data-path-addr"),
              entry(
                  STRAY_PROBE,
                  "path probes come from an address that no node advertises, or are corrupt",
                  "find the sender with `meshctl flows --dropped`; if that is not a node's"
                      + " advertised address, disable NAT there, or rejoin the node with the"
                      + " correct --advertise-addr or --data-path-addr"),
              entry(
                  "dropped.underlay_busy",
                  "tasks send faster than the network between the nodes can transmit",
                  "add bandwidth between the nodes, or reduce the traffic; senders are not"
                      + " notified of these drops"),
              entry(
                  "dropped.underlay_overrun",
                  "frames from other nodes arrive faster than this node can process them",
                  "give meshd more CPU time, or run fewer busy tasks on this node"),
              entry(
                  "dropped.underlay_error",
                  "sending to another node failed (no route, or link down)",
                  "check the routes to the other nodes with `ip route get ADDRESS`"),
              entry(
                  "dropped.flow_table_full",
                  "the flow table for virtual IPs is full",
                  "spread the clients over more nodes, or have them open fewer short-lived"
                      + " connections"),
              entry("dropped.no_key", "this node has no key for an encrypted network", KEY_FIX),
              entry(
                  "dropped.unknown_key",
                  "frames are encrypted with a key that this node does not have",
                  KEY_FIX),
              entry(
                  "dropped.not_sealed",
                  "plaintext frames arrive on an encrypted network",
                  FOREIGN_SENDER_FIX),
              entry(
                  "dropped.bad_tag",
                  "encrypted frames fail authentication (corrupted in transit, or forged)",
                  "disable NIC offloads one at a time (`ethtool -K`); if that does not"
                      + " help, find the sender"),
              entry(
                  "dropped.replayed",
                  "encrypted frames arrive more than once (replay)",
                  FOREIGN_SENDER_FIX),
              entry(
                  "dropped.spoofed_inner_mac",
                  "frames arrive from a node that does not host their source MAC address",
                  UNKNOWN_SOURCE_FIX),
              entry(
                  "dropped.spoofed_inner_ip",
                  "frames from another node have a source IP that does not belong to their"
                      + " source MAC address",
                  UNKNOWN_SOURCE_FIX),
              entry(
                  "dropped.unsupported_offload",
                  "a task's interface uses an offload that meshd did not offer",
                  "disable that offload on the task's interface (`ethtool -K`)")));

  /** A sentence for each of these counters that has grown within a minute. */
  static List<String> grown(Map<String, Long> before, Map<String, Long> after) {
    List<String> grown = new ArrayList<>();
    MEANINGS.forEach(
        (counter, meaning) -> {
          long growth = after.getOrDefault(counter, 0L) - before.getOrDefault(counter, 0L);
          if (growth > (counter.equals(STRAY_PROBE) ? FEW_A_MINUTE : 0)) {
            grown.add(
                "%s increased by %d in the last minute: %s; fix: %s"
                    .formatted(counter, growth, meaning.text, meaning.fix));
          }
        });
    return grown;
  }

  private record Meaning(String text, String fix) {}

  private static Map.Entry<String, Meaning> entry(String counter, String text, String fix) {
    return Map.entry(counter, new Meaning(text, fix));
  }

  @Override
  public void run(Notes notes) throws InterruptedException {
    Map<String, Long> before = counters.get();
    Thread.sleep(WATCH_MILLIS);
    judge(before, counters.get(), notes);
  }

  static void judge(Map<String, Long> before, Map<String, Long> after, Notes notes) {
    MEANINGS.forEach(
        (counter, meaning) -> {
          long now = after.getOrDefault(counter, 0L);
          long growth = now - before.getOrDefault(counter, 0L);
          if (growth > (counter.equals(STRAY_PROBE) ? FEW : 0)) {
            notes
                .about("counter", counter)
                .warning(
                    FindingCode.FRAMES_DROPPED,
                    "%s increased by %d in the last second: %s"
                        .formatted(counter, growth, meaning.text),
                    meaning.fix);
          } else if (now > 0 && !counter.equals(STRAY_PROBE)) {
            notes
                .about("counter", counter)
                .note(
                    FindingCode.FRAMES_DROPPED,
                    "%s has reached %d since meshd started, but is not increasing now: %s"
                        .formatted(counter, now, meaning.text),
                    null);
          }
        });
    if (notes.isEmpty()) {
      notes.ok("no frames were dropped because of a node or network fault");
    }
  }
}
