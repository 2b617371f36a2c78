package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** JSON types of {@code GET /mesh/v1/doctor}. */
public final class Checkups {
  private Checkups() {}

  /** Severity, in ascending order. */
  public enum Result {
    @JsonProperty("ok")
    OK,
    /** Worth knowing, but needs no action now. */
    @JsonProperty("note")
    NOTE,
    /** Works, but badly or not for long. */
    @JsonProperty("warning")
    WARNING,
    /** Does not work. */
    @JsonProperty("error")
    ERROR;

    public boolean faulty() {
      return this == WARNING || this == ERROR;
    }
  }

  /**
   * Result of a check.
   *
   * @param node hostname of the node that is healthy or needs the action
   * @param check one word: vxlan, gossip, control, bulk, address, certificate, subnets, ports,
   *     firewall, egress, dns, fastpath, drops, disk, limits, kernel; for all nodes together, by
   *     the leader: nodes, clock, images, policy, scheduler
   * @param mend what to do about it; null when there is nothing to do
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Finding(
      @JsonProperty("Node") String node,
      @JsonProperty("Check") String check,
      @JsonProperty("Result") Result result,
      @JsonProperty("Text") String text,
      @JsonProperty("Mend") @Nullable String mend) {
    /** The same text under the name that other tools use. */
    @JsonProperty(value = "Fix", access = JsonProperty.Access.READ_ONLY)
    public @Nullable String fix() {
      return mend;
    }
  }

  /**
   * @param nodes hostnames of the examined nodes
   * @param findings at least one for each check on each node
   */
  public record Checkup(
      @JsonProperty("Nodes") List<String> nodes, @JsonProperty("Findings") List<Finding> findings) {
    /** Whether no other check was run. Version 0.3 runs all when it is asked for one. */
    public boolean hasOnly(String check) {
      return findings.stream().allMatch(finding -> finding.check().equals(check));
    }
  }

  /**
   * Answer of {@code /mesh/v1/local/time}, by which nodes compare clocks and test large answers.
   *
   * @param unixMillis clock of the answering node
   * @param seen address that the request came from
   * @param padding as many characters as the request asked for
   */
  public record Time(
      @JsonProperty("UnixMillis") long unixMillis,
      @JsonProperty("Seen") String seen,
      @JsonProperty("Padding") String padding) {}
}
