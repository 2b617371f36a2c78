package io.meshd.testcluster.matrix;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.FindingCode;
import io.meshd.testcluster.harness.NodeApi;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * What doctor must say during a fault. The patterns are searched in its warnings and errors, each
 * written as {@code NODE CHECK: TEXT; fix: FIX}, with SICK in place of the sick node's name.
 *
 * @param observation one finding must have this
 * @param checks the checks that may find something; any other gives a false cause
 * @param falseCause no finding may have this
 */
record Diagnosis(String observation, String checks, String falseCause) {
  /** Checks that say what has stopped working, and name no cause of their own. */
  private static final String EFFECTS = "loops|traffic";

  /** For a fault of the node itself, for which no firewall may be blamed. */
  static Diagnosis ofNode(String observation, String checks) {
    return new Diagnosis(
        observation, checks, "(fix:|if it is,) allow |a bug in meshd|n\\d (clock|disk|engine):");
  }

  /** For a fault of the network, for which no node's load may be blamed. */
  static Diagnosis ofNetwork(String observation, String checks) {
    return new Diagnosis(observation, checks, "not a firewall problem");
  }

  /**
   * Returns the warnings and errors of doctor's response or of an overview, except that a node
   * keeps dropping out: that is true for an hour after these tests have healed it.
   */
  static List<String> findings(NodeApi.Answer response) {
    if (!response.done()) {
      return List.of("no result: status " + response.status() + " " + response.body());
    }
    List<String> findings = new ArrayList<>();
    for (JsonNode finding : response.body().path("Findings")) {
      if (finding.path("Result").asText().matches("warning|error")
          && !FindingCode.NODE_FLAPPING.matches(finding.path("Code").asText())) {
        findings.add(
            "%s %s: %s; fix: %s"
                .formatted(
                    finding.path("Node").asText(),
                    finding.path("Check").asText(),
                    finding.path("Text").asText(),
                    finding.path("Mend").asText()));
      }
    }
    return findings;
  }

  List<String> violations(List<String> findings, String sick) {
    List<String> violations = new ArrayList<>();
    boolean observed = false;
    for (String finding : findings) {
      String text = finding.replaceAll("\\b" + sick + "\\b", "SICK");
      observed |= has(text, observation);
      if (has(text, "^\\w+ (services|traffic): service (late|shared)[ :]")) {
        continue; // these have a task for the sick node, so this is an effect of the fault
      }
      if (!text.contains("SICK")) {
        violations.add("doctor does not name the sick node: " + finding);
      } else if (!has(text, "^\\w+ (" + checks + "|" + EFFECTS + "):") || has(text, falseCause)) {
        violations.add("doctor gives a false cause: " + finding);
      }
    }
    if (!observed) {
      violations.add("doctor does not report: " + observation);
    }
    return violations;
  }

  private static boolean has(String text, String pattern) {
    return Pattern.compile(pattern).matcher(text).find();
  }
}
