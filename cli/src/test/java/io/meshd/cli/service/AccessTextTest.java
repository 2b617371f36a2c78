package io.meshd.cli.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Access;
import io.meshd.api.Access.Admission;
import io.meshd.api.Access.Kind;
import io.meshd.api.Access.Way;
import java.util.List;
import org.junit.jupiter.api.Test;

class AccessTextTest {
  @Test
  void showsRulesFlagsAndStaleNodes() {
    List<Admission> rules =
        List.of(
            new Admission("app", "any", 0, 65_535),
            new Admission("*", "icmp", 0, 65_535),
            new Admission("sip", "udp", 5060, 5061));
    List<String> back = List.of("back");
    Access.Port port = new Access.Port("fd00::5", "tcp", 81, 80);
    List<Access.Flag> flags = List.of(new Access.Flag("policy", "it is open", "close it"));
    List<Way> ways =
        List.of(
            new Way(
                "db",
                Kind.OVERLAY,
                back,
                null,
                rules,
                null,
                false,
                "client",
                null,
                true,
                List.of()),
            new Way(
                "db",
                Kind.FLOATING,
                back,
                port,
                List.of(),
                null,
                false,
                "client",
                "refused",
                true,
                flags),
            new Way(
                "web",
                Kind.OVERLAY,
                back,
                null,
                List.of(Admission.ALL),
                null,
                true,
                "client",
                null,
                true,
                List.of()));

    assertEquals(
        """
        SERVICE|WAY IN|TASK SEES|ENCRYPTED|ADMITS
        db|overlay back|client|yes|app, everybody:icmp, sip:5060-5061/udp
        db|floating [fd00::5]:81->80/tcp (!)|client (IPv6: refused)|yes (back)|nobody
        web|overlay back|client|yes|everybody (audit mode)

        (!) db: it is open
        |fix: close it

        These nodes are not ready, and may enforce older rules: n3
        """,
        AccessText.of(new Access.Report(ways, List.of("n3"), null)).replaceAll("  +", "|"));
  }
}
