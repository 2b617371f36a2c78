package io.meshd.daemon.host.link;

import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.netlink.NetlinkAttributes;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The kernel's table of ARP or IPv6 neighbours. All network namespaces share it, and each task has
 * an entry for every address that it talks to, so 32 tasks that all talk to each other fill Linux's
 * default of 1024 entries. Packets to further addresses are then dropped.
 *
 * @param family ipv4 or ipv6, as in the names of kernel settings
 * @param limit gc_thresh3
 * @param overflows entries that were refused since boot
 */
public record NeighbourTable(String family, long entries, long limit, long overflows) {
  /** gc_thresh1 to gc_thresh3, as Docker's overlay driver sets them for IPv4. */
  public static final List<Integer> THRESHOLDS = List.of(8192, 49_152, 65_536);

  private static final Logger LOG = LoggerFactory.getLogger(NeighbourTable.class);

  // RTM_GETNEIGHTBL: struct ndtmsg, then attributes of linux/neighbour.h.
  private static final int GET = 66;
  private static final int HEADER = 4;
  private static final int THRESHOLD_3 = 4;
  private static final int CONFIG = 5;
  private static final int CONFIG_ENTRIES = 4;
  private static final int STATS = 7;
  private static final int STATS_TABLE_FULLS = 80;

  /** Reads the tables over netlink, which shows them in containers too, unlike /proc. */
  public static List<NeighbourTable> read() throws IOException {
    return NetlinkSocket.call(
        null,
        "cannot read the neighbour tables",
        socket -> {
          List<NeighbourTable> tables = new ArrayList<>();
          socket.list(GET, message -> add(message, tables), new byte[HEADER]);
          return tables;
        });
  }

  private static void add(ByteBuffer message, List<NeighbourTable> tables) {
    NetlinkAttributes all = NetlinkAttributes.after(HEADER, message);
    ByteBuffer config = all.find(CONFIG);
    ByteBuffer stats = all.find(STATS);
    if (config != null && stats != null) { // other messages have the settings of one device
      tables.add(
          new NeighbourTable(
              message.get(0) == Libc.AF_INET ? "ipv4" : "ipv6",
              config.getInt(CONFIG_ENTRIES),
              all.number(THRESHOLD_3, 0),
              stats.getLong(STATS_TABLE_FULLS)));
    }
  }

  /**
   * Raises the thresholds that are below {@link #THRESHOLDS}; never lowers one. Does nothing
   * outside the host's network namespace, where the settings do not exist.
   *
   * @param settings /proc/sys/net
   */
  public static void raiseLimits(Path settings) {
    for (String family : List.of("ipv4", "ipv6")) {
      for (int i = THRESHOLDS.size(); i > 0; i--) { // the highest first, to keep their order
        Path file = settings.resolve(family + "/neigh/default/gc_thresh" + i);
        String name = "net.%s.neigh.default.gc_thresh%d".formatted(family, i);
        int wanted = THRESHOLDS.get(i - 1);
        try {
          long now = Sysctls.number(file, wanted);
          if (now < wanted) {
            Files.writeString(file, wanted + "\n");
            LOG.info("raised {} from {} to {}", name, now, wanted);
          }
        } catch (IOException e) {
          LOG.warn("cannot raise {} to {}: {}", name, wanted, e.toString());
        }
      }
    }
  }
}
