package io.meshd.daemon.observe.doctor;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaConstructorCall;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import io.meshd.api.FindingGroups;
import io.meshd.api.Json;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.firewall.RestrictedPortCheck;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FindingCodesTest {
  /** Scripts depend on the codes: add new ones to the file, and never rename or remove one. */
  @Test
  void codesStay() throws IOException {
    assertEquals(
        Files.readAllLines(Path.of("src/test/resources/finding-codes.txt")).stream()
            .sorted()
            .toList(),
        Stream.of(FindingCode.values()).map(FindingCode::word).sorted().toList());
  }

  @Test
  void noCheckMakesFindingWithoutCode() {
    noClasses()
        .should()
        .callConstructorWhere(
            DescribedPredicate.<JavaConstructorCall>describe(
                "of Finding", call -> call.getTargetOwner().isEquivalentTo(Finding.class)))
        .check(
            new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests())
                .importPackages("io.meshd.daemon.observe", "io.meshd.daemon.node"));
  }

  @Test
  void mergesThousandPortsOfEachServiceAndNode() {
    List<Finding> findings = new ArrayList<>();
    for (String node : List.of("n1", "n2")) {
      Notes notes = new Notes(node, "servers");
      for (int port = 1; port <= 1002; port++) {
        notes
            .about("service", port <= 1000 ? "ftp" : "web")
            .port(port, "tcp")
            .warning(FindingCode.SERVER_NOT_LISTENING, "port " + port, "listen");
      }
      findings.addAll(notes.findings());
    }

    assertEquals(
        List.of(
            "n1 service/ftp 1000 1000 port 1",
            "n1 service/web 1 1 port 1001",
            "n1 service/web 1 1 port 1002",
            "n2 service/ftp 1000 1000 port 1",
            "n2 service/web 1 1 port 1001",
            "n2 service/web 1 1 port 1002"),
        FindingGroups.merge(findings).stream()
            .map(
                one ->
                    "%s %s %d %d %s"
                        .formatted(
                            one.node(), one.subject(), one.count(), one.ports().size(), one.text()))
            .toList());
  }

  @Test
  void restrictedPortExplainsError() {
    NodeRecord node = requireNonNull(TestCluster.of(1).state().nodes().get("n1"));
    Notes notes = new Notes("n2", "firewall").on(node);
    for (int port : List.of(80, 81)) {
      notes.port(port, "tcp").error(FindingCode.PORT_UNREACHABLE, "any words", "open it");
    }
    notes.port(80, "tcp").note(FindingCode.PORT_RESTRICTED, "other words", null);
    List<Finding> findings = new ArrayList<>(notes.findings());

    RestrictedPortCheck.removeExplained(findings);

    assertEquals(
        List.of("port_restricted [80/tcp]", "port_unreachable [81/tcp]"),
        findings.stream().map(one -> one.code() + " " + one.ports()).sorted().toList());
  }

  /** Programs of the released version read Mend, and so do its nodes. */
  @Test
  void findingHasFixUnderBothNames() throws IOException {
    Finding finding =
        Finding.of(
            "n1",
            "disk",
            Result.ERROR,
            FindingCode.DISK_FULL,
            "node/n1",
            List.of(),
            "full",
            "free some space");
    String json = Json.MAPPER.writeValueAsString(finding);
    assertEquals("free some space", Json.MAPPER.readTree(json).path("Mend").asText());
    assertEquals("free some space", Json.MAPPER.readTree(json).path("Fix").asText());
    assertEquals(finding, Json.MAPPER.readValue(json, Finding.class));
  }
}
