package io.meshd.daemon.cluster.control;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The messages between nodes and managers under {@code /mesh/v1/agent}. */
public final class AgentMessages {
  private AgentMessages() {}

  static final String AGENT = Paths.MESH + "/agent";
  public static final String JOIN = AGENT + "/join";
  public static final String WATCH = AGENT + "/watch";
  public static final String REPORT = AGENT + "/report";
  public static final String LEAVE = AGENT + "/leave";
  public static final String RENEW = AGENT + "/renew";
  public static final String ASSIGNMENTS = AGENT + "/assignments";
  public static final String DESCRIBE = AGENT + "/describe";
  public static final String PULLED = AGENT + "/pulled";
  public static final String PAUSE = AGENT + "/pause";

  /** Parameter of {@link #PAUSE}: true when another daemon takes over at once. */
  public static final String FOLLOWED = "followed";

  public static final String MEMBERS = AGENT + "/members";
  public static final String LEADER = AGENT + "/leader";
  public static final String HISTORY = AGENT + "/history";

  /**
   * {@code POST /mesh/v1/agent/join}.
   *
   * @param csr PKCS #10 as PEM
   * @param advertiseAddress without port; null: the address that the manager sees
   * @param controlPort the joining node's port for :2377
   * @param dataPathAddress for VXLAN; null: the advertised address
   */
  public record JoinCall(
      String token,
      String csr,
      String availability,
      Nodes.NodeDescription description,
      @Nullable String advertiseAddress,
      int controlPort,
      @Nullable String dataPathAddress) {}

  /**
   * @param role worker or manager
   * @param certificate PEM, as is {@code root}
   * @param managers control addresses host:port
   * @param seenAddress the address that the call came from, if another one is advertised; else null
   * @param flowCache the cluster's setting, which the node needs before it has a state
   */
  public record JoinAnswer(
      String nodeId,
      String clusterId,
      String role,
      String certificate,
      String root,
      List<String> managers,
      String advertiseAddress,
      String controlAddress,
      String vtep,
      int dataPathPort,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String seenAddress,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String flowCache) {}

  /** {@code POST /mesh/v1/agent/renew}: requests the caller's new certificate, PKCS #10 as PEM. */
  public record RenewCall(String csr) {}

  /** {@code certificate}: PEM. */
  public record RenewAnswer(String certificate) {}

  /**
   * {@code GET /mesh/v1/agent/members}, for managers: what one needs to take part in the log.
   *
   * @param members their names in the log
   * @param addresses node ID of each manager to host:port
   */
  public record MembersAnswer(List<String> members, Map<String, String> addresses) {}

  /**
   * {@code POST /mesh/v1/agent/assignments}.
   *
   * @param version of the caller's state
   * @param ids of its tasks, endpoints and own addresses
   */
  public record AssignmentsCall(long version, List<String> ids) {}

  /** {@code signed}: by ID, in base64. */
  public record AssignmentsAnswer(Map<String, String> signed) {}

  /** {@code POST /mesh/v1/agent/describe}: the caller's description of itself. */
  public record DescribeCall(Nodes.NodeDescription description) {}

  /**
   * {@code POST /mesh/v1/agent/report}; an empty list is a heartbeat.
   *
   * @param relayed in a follower's heartbeat: IDs of the workers whose heartbeats came to it
   * @param impairment in a heartbeat: why the caller cannot start tasks
   * @param relayedImpairments the same for the nodes whose heartbeats came to a follower, by ID
   */
  public record ReportCall(
      List<Command.Report> reports,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<String> relayed,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) @Nullable String impairment,
      @JsonInclude(JsonInclude.Include.NON_EMPTY)
          @Nullable Map<String, String> relayedImpairments) {
    public ReportCall(List<Command.Report> reports) {
      this(reports, null, null, null);
    }
  }
}
