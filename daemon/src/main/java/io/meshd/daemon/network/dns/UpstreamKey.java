package io.meshd.daemon.network.dns;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Cache key of an upstream query. {@code resolvers} is empty for the node's own. {@code netns} is
 * that of the task whose resolvers they are.
 */
record UpstreamKey(
    DomainName name,
    int type,
    int recordClass,
    boolean edns,
    boolean dnssecOk,
    boolean authenticData,
    boolean checkingDisabled,
    List<String> resolvers,
    @Nullable Path netns) {

  static UpstreamKey of(DnsQuery query, DnsClient client) {
    return new UpstreamKey(
        query.name(),
        query.type(),
        query.recordClass(),
        query.edns(),
        query.dnssecOk(),
        query.authenticData(),
        query.checkingDisabled(),
        client.resolvers(),
        client.resolvers().isEmpty() ? null : client.taskNetns());
  }
}
