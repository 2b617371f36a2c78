package io.meshd.dataplane.sys.netlink;

/** An option of an address on an interface. */
public enum AddressOption {
  /** Sets the prefix's last address as broadcast address; IPv4 only. */
  BROADCAST("broadcast +"),
  /** Adds no route to the address's prefix. */
  NO_PREFIX_ROUTE("noprefixroute"),
  /** Makes an IPv6 address usable immediately, without a search for duplicates. */
  NO_DUPLICATE_DETECTION("nodad");

  /** As ip-address(8) writes it. */
  public final String word;

  AddressOption(String word) {
    this.word = word;
  }
}
