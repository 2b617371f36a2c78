package io.meshd.testcluster.swarm;

/**
 * Shell commands for the reverse path filters of a namespace, whose interfaces may go meanwhile.
 */
final class RpFilters {
  /** Prints FILE:VALUE for each filter. */
  static final String LIST = forEach("grep -H . $f");

  private RpFilters() {}

  static String setAll(int value) {
    return forEach("echo " + value + " >$f");
  }

  private static String forEach(String command) {
    return "for f in /proc/sys/net/ipv4/conf/*/rp_filter; do %s || [ ! -e $f ] || exit 1; done"
        .formatted(command);
  }
}
