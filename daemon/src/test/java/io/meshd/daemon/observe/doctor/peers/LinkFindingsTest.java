package io.meshd.daemon.observe.doctor.peers;

import static io.meshd.api.FindingCode.LINK_SLOW;
import static io.meshd.api.FindingCode.PACKET_LOSS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import java.util.List;
import org.junit.jupiter.api.Test;

class LinkFindingsTest {
  private static Finding link(String from, String to, FindingCode code) {
    return Finding.of(
        from,
        "link",
        Result.WARNING,
        code,
        Finding.subjectOf(to),
        List.of(),
        from + " to " + to,
        "fix");
  }

  private static List<String> merged(Finding... findings) {
    return LinkFindings.merge(List.of(findings), "n1").stream()
        .map(each -> each.code() + " " + each.subject() + ": " + each.text())
        .toList();
  }

  @Test
  void bothEndsOfALinkMakeOneFindingWithItsLoss() {
    assertEquals(
        List.of("packet_loss node/n2: n1 to n2"),
        merged(link("n1", "n2", PACKET_LOSS), link("n2", "n1", LINK_SLOW)));
  }

  @Test
  void linkBetweenTwoSitesMakesOneFindingAboutTheFarSite() {
    assertEquals(
        List.of("link_slow node/n3: n3 to n1; this affects all traffic of n3, n4 with n1, n2"),
        merged(
            link("n1", "n4", LINK_SLOW),
            link("n2", "n3", LINK_SLOW),
            link("n3", "n1", LINK_SLOW),
            link("n4", "n2", LINK_SLOW)));
  }

  @Test
  void badUplinkMakesOneFindingAboutItsNode() {
    assertEquals(
        List.of(
            "vxlan_unreachable node/n5: n1 to n5",
            "link_slow node/n3: n3 to n1; this affects all traffic of n3 with n1, n2, n4",
            "packet_loss node/n2: n1 to n2"),
        merged(
            link("n1", "n3", LINK_SLOW),
            link("n1", "n2", PACKET_LOSS),
            link("n1", "n5", FindingCode.VXLAN_UNREACHABLE),
            link("n2", "n3", LINK_SLOW),
            link("n3", "n1", LINK_SLOW),
            link("n3", "n4", LINK_SLOW)));
  }
}
