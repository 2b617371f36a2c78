package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** JSON types of {@code GET /mesh/v1/doctor}. */
public final class Checkups {
  private Checkups() {}

  /** Severity, in ascending order. */
  public enum Result implements ApiEnum {
    OK,
    /** Worth knowing, but needs no action now. */
    NOTE,
    /** Works, but badly or not for long. */
    WARNING,
    /** Does not work. */
    ERROR;

    public boolean faulty() {
      return this == WARNING || this == ERROR;
    }
  }

  /**
   * Result of a check.
   *
   * @param node hostname of the node that is healthy or needs the action
   * @param check one word, such as vxlan
   * @param code the word of a {@link FindingCode}, perhaps of a later version's
   * @param subject kind and name of what the finding is about, such as service/web or node/n2
   * @param ports the published ports that are concerned, such as 8080/tcp; mostly empty
   * @param count the number of equal findings for which this one stands; its text is the first's
   * @param mend what to do about it; null when there is nothing to do
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Finding(
      @JsonProperty("Node") String node,
      @JsonProperty("Check") String check,
      @JsonProperty("Result") Result result,
      @JsonProperty("Code") String code,
      @JsonProperty("Subject") String subject,
      @JsonProperty("Ports") @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> ports,
      @JsonProperty("Count") int count,
      @JsonProperty("Text") String text,
      @JsonProperty("Mend") @Nullable String mend) {

    /** For reading JSON; it fills in absent fields. Checks use {@link #of}. */
    public Finding {
      code = Objects.requireNonNullElse(code, FindingCode.UNKNOWN.word());
      subject = Objects.requireNonNullElse(subject, "");
      ports = Objects.requireNonNullElse(ports, List.of());
      count = Math.max(count, 1);
    }

    public static Finding of(
        String node,
        String check,
        Result result,
        FindingCode code,
        String subject,
        List<String> ports,
        String text,
        @Nullable String fix) {
      return new Finding(node, check, result, code.word(), subject, ports, 1, text, fix);
    }

    /** The subject of a finding about that node. */
    public static String subjectOf(String hostname) {
      return "node/" + hostname;
    }

    public boolean is(FindingCode other) {
      return code.equals(other.word());
    }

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
      @JsonProperty("Nodes") List<String> nodes,
      @JsonProperty("Findings") List<Finding> findings) {}

  /**
   * Answer of {@code /mesh/v1/local/time}, by which nodes compare clocks and test large answers.
   *
   * @param unixMillis clock of the answering node
   * @param seen address that the request came from
   * @param padding as many characters as the request asked for
   * @param leaderless whether the node knows no leader
   */
  public record Time(
      @JsonProperty("UnixMillis") long unixMillis,
      @JsonProperty("Seen") String seen,
      @JsonProperty("Padding") String padding,
      @JsonProperty("Leaderless") boolean leaderless) {}
}
