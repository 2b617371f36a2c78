package io.meshd.daemon.http;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.netty.channel.Channel;

/** Limits each container's connections to a unix socket, so that none can lock the others out. */
final class ContainerConnections {
  private static final int MOST = 32;

  private final Multiset<String> open = ConcurrentHashMultiset.create();

  /** The caller closes a channel that is not admitted. */
  boolean admit(Channel channel) {
    String container = CallerIdentity.local(channel, true).pidNamespace();
    int others = open.add(container, 1);
    var _ = channel.closeFuture().addListener(_ -> open.remove(container));
    return others < MOST;
  }
}
