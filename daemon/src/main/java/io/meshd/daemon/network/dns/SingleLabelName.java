package io.meshd.daemon.network.dns;

import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import org.jspecify.annotations.Nullable;

/**
 * Names of one label that the swarm does not have. They may be hosts of the site ({@code nas},
 * {@code db01}), which its resolvers know, or services that are created later.
 */
final class SingleLabelName {
  private SingleLabelName() {}

  /** Excludes clients that validate DNSSEC: they need the proof in the original answer. */
  static boolean matches(DnsQuery query) {
    return query.name().labels() == 1 && !query.dnssecOk();
  }

  /**
   * The code to answer with when the site has no such name. The SOA is left out: with it, a client
   * could cache the absence (RFC 2308) and miss a new service of that name for hours.
   *
   * @return null if the answer is to be passed on unchanged
   */
  static @Nullable DnsResponseCode codeForAbsent(DnsQuery query, UpstreamAnswer answer) {
    if (answer.responseCode() == DnsResponseCode.REFUSED.intValue()) {
      // The resolver answers only for its own names. dnsmasq refuses AAAA even for a name that has
      // an A record; with NXDOMAIN for AAAA, musl would not see the A record.
      return query.type() == DnsRecordType.A.intValue()
          ? DnsResponseCode.NXDOMAIN
          : DnsResponseCode.NOERROR;
    }
    return answer.isNegative() ? DnsResponseCode.valueOf(answer.responseCode()) : null;
  }
}
