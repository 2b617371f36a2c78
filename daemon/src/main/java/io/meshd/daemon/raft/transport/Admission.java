package io.meshd.daemon.raft.transport;

import io.meshd.api.NodeRole;
import io.meshd.daemon.security.CertifiedNode;
import io.meshd.daemon.security.TlsContexts;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.util.function.Predicate;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Admits only nodes with a manager's certificate that are still managers. Both ends of a connection
 * check this after the TLS handshake, before they read anything.
 */
final class Admission {
  private static final AttributeKey<CertifiedNode> NODE = AttributeKey.valueOf("meshd.manager");

  private final Predicate<CertifiedNode> managers;
  private final ManagerCounters counters;

  Admission(Predicate<CertifiedNode> managers, ManagerCounters counters) {
    this.managers = managers;
    this.counters = counters;
  }

  boolean admits(Channel channel) {
    return refusal(channel, null) == null;
  }

  /**
   * Why the peer is refused, or null if it is admitted.
   *
   * @param expected required node ID of the peer, or null for any manager
   */
  @Nullable String refusal(Channel channel, @Nullable String expected) {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    SSLSession session = tls.engine().getSession();
    CertifiedNode node = TlsContexts.peer(session);
    if (node == null || node.role() != NodeRole.MANAGER) {
      counters.count(ManagerCounter.REFUSED_ROLE);
      return "its certificate is not a manager certificate";
    }
    if (expected != null && !expected.equals(node.nodeId())) {
      counters.count(ManagerCounter.REFUSED_OTHER);
      return "node " + node.nodeId() + " responded at its address instead";
    }
    channel.attr(NODE).set(node);
    return stillAdmits(channel) ? null : "it is not a manager of this cluster";
  }

  /** Whether the node of an admitted channel is still a manager. */
  boolean stillAdmits(Channel channel) {
    CertifiedNode node = channel.attr(NODE).get();
    if (node != null && managers.test(node)) {
      return true;
    }
    counters.count(ManagerCounter.REFUSED_NODE);
    return false;
  }
}
