package io.meshd.daemon.cluster.join;

import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.daemon.cluster.certs.KeyRotator;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.control.Authorities;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.JoinToken;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.NodeKeys;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ControlAddress;
import io.meshd.daemon.state.format.Command;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * The identity and the first commands of a new cluster. Open the log, propose {@code init} and
 * {@code node}, then save the identity, in this order: a crash in between leaves no cluster behind.
 *
 * @param init the log's first command
 * @param node the second: adds the first manager as a node
 */
public record ClusterBootstrap(
    NodeIdentity identity, Command.InitCluster init, Command.UpsertNode node) {

  /**
   * The operator's choices, checked and complete.
   *
   * @param advertiseAddress without port
   * @param controlPort 2377
   * @param dataPathAddress for VXLAN
   * @param addressPools 10.0.0.0/8
   * @param subnetSize 24
   * @param availability active, pause, drain
   */
  public record Plan(
      String advertiseAddress,
      int controlPort,
      String dataPathAddress,
      int dataPathPort,
      List<String> addressPools,
      int subnetSize,
      String availability,
      Nodes.NodeDescription description) {}

  /** Creates CA, tokens, the node's certificate and IDs, without storing anything. */
  public static ClusterBootstrap of(Plan plan, Ids ids) {
    String at = Instant.now().toString();
    String clusterId = ids.next();
    String nodeId = ids.next();
    ClusterCa ca = ClusterCa.create();
    KeyPair keys = NodeKeys.generate();
    String control = new ControlAddress(plan.advertiseAddress, plan.controlPort).toString();
    NodeIdentity identity =
        NodeIdentity.of(
                nodeId,
                clusterId,
                NodeRole.MANAGER,
                keys.getPrivate(),
                ca.issue(
                    keys.getPublic(),
                    nodeId,
                    NodeRole.MANAGER,
                    clusterId,
                    Duration.ofNanos(ClusterRecord.DEFAULT_CERT_EXPIRY)),
                ca.root(),
                List.of(control))
            .withControl(plan.advertiseAddress, control)
            .withDataPath(plan.dataPathAddress, plan.dataPathPort);
    return new ClusterBootstrap(
        identity,
        new Command.InitCluster(
            at,
            clusterId,
            ids.next(),
            plan.addressPools,
            plan.subnetSize,
            plan.dataPathPort,
            JoinToken.create(ca.root()).toString(),
            JoinToken.create(ca.root()).toString(),
            KeyRotator.newKey(),
            KeyRotator.newKey(),
            Authorities.of(ca)),
        new Command.UpsertNode(
            at,
            nodeId,
            new Nodes.NodeSpec(null, Map.of(), NodeRole.MANAGER.word(), plan.availability),
            plan.description,
            plan.dataPathAddress,
            control));
  }
}
