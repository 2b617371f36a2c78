package io.meshd.daemon.security;

import io.meshd.api.NodeRole;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A node's identity in its cluster, and the addresses by which it finds the cluster again.
 *
 * @param key of this node; null while it is locked
 * @param certificate of this node, issued by {@code root}
 * @param managers last known control addresses of the managers, host:port
 * @param advertiseAddress this node's own address, without port
 * @param controlAddress host:port of its :2377
 * @param vtep underlay address for VXLAN
 * @param dataPathPort UDP port of VXLAN
 * @param translated whether the machine does not have {@code vtep} itself: a NAT between the nodes
 *     leads it here
 * @param listenAddress host:port of the control port, whose IP gossip uses too; null where the
 *     configuration says it
 */
public record NodeIdentity(
    String nodeId,
    String clusterId,
    NodeRole role,
    @Nullable PrivateKey key,
    X509Certificate certificate,
    X509Certificate root,
    List<String> managers,
    String advertiseAddress,
    String controlAddress,
    String vtep,
    int dataPathPort,
    boolean translated,
    @Nullable String listenAddress) {

  /** An identity without addresses; {@link #withControl} and {@link #withDataPath} add them. */
  public static NodeIdentity of(
      String nodeId,
      String clusterId,
      NodeRole role,
      @Nullable PrivateKey key,
      X509Certificate certificate,
      X509Certificate root,
      List<String> managers) {
    return new NodeIdentity(
        nodeId, clusterId, role, key, certificate, root, managers, "", "", "", 0, false, null);
  }

  public boolean manager() {
    return role == NodeRole.MANAGER;
  }

  /** Whether this is a manager whose keys can only be read with the unlock key. */
  public boolean locked() {
    return key == null;
  }

  /** Returns the identity for a new role, with the certificate of that role. */
  public NodeIdentity withRole(NodeRole given, PrivateKey ownKey, X509Certificate issued) {
    return edit(
        next -> {
          next.role = given;
          next.key = ownKey;
          next.certificate = issued;
        });
  }

  /** Returns the identity for another role, with the present certificate. */
  public NodeIdentity withRole(NodeRole other) {
    return edit(next -> next.role = other);
  }

  public NodeIdentity withManagers(List<String> known) {
    return edit(next -> next.managers = List.copyOf(known));
  }

  public NodeIdentity withControl(String advertised, String hostAndPort) {
    return edit(
        next -> {
          next.advertiseAddress = advertised;
          next.controlAddress = hostAndPort;
        });
  }

  public NodeIdentity withDataPath(String address, int port) {
    return edit(
        next -> {
          next.vtep = address;
          next.dataPathPort = port;
        });
  }

  public NodeIdentity withTranslated(boolean byNat) {
    return edit(next -> next.translated = byNat);
  }

  public NodeIdentity withListenAddress(@Nullable String chosen) {
    return edit(next -> next.listenAddress = chosen);
  }

  private NodeIdentity edit(Consumer<Edit> change) {
    Edit edit = new Edit();
    change.accept(edit);
    return edit.build();
  }

  /** The fields of the next record that may change, by name. */
  private final class Edit {
    NodeRole role = NodeIdentity.this.role;
    @Nullable PrivateKey key = NodeIdentity.this.key;
    X509Certificate certificate = NodeIdentity.this.certificate;
    List<String> managers = NodeIdentity.this.managers;
    String advertiseAddress = NodeIdentity.this.advertiseAddress;
    String controlAddress = NodeIdentity.this.controlAddress;
    String vtep = NodeIdentity.this.vtep;
    int dataPathPort = NodeIdentity.this.dataPathPort;
    boolean translated = NodeIdentity.this.translated;
    @Nullable String listenAddress = NodeIdentity.this.listenAddress;

    NodeIdentity build() {
      return new NodeIdentity(
          nodeId,
          clusterId,
          role,
          key,
          certificate,
          root,
          managers,
          advertiseAddress,
          controlAddress,
          vtep,
          dataPathPort,
          translated,
          listenAddress);
    }
  }
}
