package io.meshd.daemon.observe.doctor.peers;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Leaves one finding for each bad link. Both of its ends report it, and a node's bad uplink shows
 * in the links to all other nodes. Nodes with the same bad links are one site, behind one uplink.
 */
public final class LinkFindings {
  private static final int MOST_NAMES = 5;
  private static final String NODE_SUBJECT = Finding.subjectOf("");

  private LinkFindings() {}

  /** {@code asker}: hostname of the node that merges, which is named last as the cause. */
  public static List<Finding> merge(List<Finding> findings, String asker) {
    List<Finding> merged =
        new ArrayList<>(findings.stream().filter(each -> !isOfLink(each)).toList());
    List<Finding> links =
        new ArrayList<>(findings.stream().filter(LinkFindings::isOfLink).toList());
    while (!links.isEmpty()) {
      Map<String, Set<String>> neighbors = new TreeMap<>();
      for (Finding link : links) {
        neighbors.computeIfAbsent(link.node(), _ -> new TreeSet<>()).add(peer(link));
        neighbors.computeIfAbsent(peer(link), _ -> new TreeSet<>()).add(link.node());
      }
      var hub =
          Collections.max(
              neighbors.entrySet(),
              Comparator.comparingInt(
                      (Map.Entry<String, Set<String>> node) -> node.getValue().size())
                  .thenComparing(node -> node.getValue().contains(asker)));
      List<String> site =
          neighbors.keySet().stream()
              .filter(node -> hub.getValue().equals(neighbors.get(node)))
              .toList();
      List<Finding> own =
          links.stream()
              .filter(link -> site.stream().anyMatch(node -> touches(link, node)))
              .toList();
      links.removeAll(own);
      merged.add(summary(site, List.copyOf(hub.getValue()), own));
    }
    return merged;
  }

  private static boolean isOfLink(Finding finding) {
    return (finding.is(FindingCode.PACKET_LOSS) || finding.is(FindingCode.LINK_SLOW))
        && finding.subject().startsWith(NODE_SUBJECT);
  }

  private static String peer(Finding link) {
    return link.subject().substring(NODE_SUBJECT.length());
  }

  private static boolean touches(Finding link, String node) {
    return link.node().equals(node) || peer(link).equals(node);
  }

  /** Keeps a finding of loss if there is one, as it has both figures, and else the site's own. */
  private static Finding summary(List<String> site, List<String> neighbors, List<Finding> links) {
    Finding shown =
        Collections.max(
            links,
            Comparator.comparing((Finding link) -> link.is(FindingCode.PACKET_LOSS))
                .thenComparing(link -> site.contains(link.node())));
    return Finding.of(
        shown.node(),
        shown.check(),
        shown.result(),
        shown.is(FindingCode.PACKET_LOSS) ? FindingCode.PACKET_LOSS : FindingCode.LINK_SLOW,
        Finding.subjectOf(site.contains(shown.node()) ? shown.node() : peer(shown)),
        shown.ports(),
        site.size() + neighbors.size() <= 2
            ? shown.text()
            : "%s; this affects all traffic of %s with %s"
                .formatted(shown.text(), names(site), names(neighbors)),
        shown.mend());
  }

  private static String names(List<String> nodes) {
    int more = nodes.size() - MOST_NAMES;
    return more <= 0
        ? String.join(", ", nodes)
        : "%s and %d more".formatted(String.join(", ", nodes.subList(0, MOST_NAMES)), more);
  }
}
