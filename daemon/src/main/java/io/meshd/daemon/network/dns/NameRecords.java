package io.meshd.daemon.network.dns;

import java.util.List;

/** The records of a name in a zone. A name has records of one kind only. */
sealed interface NameRecords {

  /**
   * A records (RFC 1035), and in a zone with IPv6 an AAAA record (RFC 3596) for each. May be empty:
   * the name exists, but no backend is ready.
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Addresses(int[] addresses) implements NameRecords {}

  /** A PTR record (RFC 1035). */
  record Pointer(DomainName target) implements NameRecords {}

  /** SRV records (RFC 2782). The ports of a service share one list of targets. */
  record Ports(int port, List<Target> targets) implements NameRecords {}

  /**
   * One target of an SRV name.
   *
   * @param address of {@code name}, sent as an additional record
   */
  record Target(DomainName name, int address) {}
}
