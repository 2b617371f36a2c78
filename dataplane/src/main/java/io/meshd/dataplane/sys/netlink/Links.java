package io.meshd.dataplane.sys.netlink;

import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.attribute;
import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.ints;

import io.meshd.dataplane.sys.Errno;
import java.io.IOException;
import java.nio.file.Path;

/** Changes network devices by their names (rtnetlink(7)). */
public final class Links {
  private static final int DELETE_LINK = 17;
  private static final int GET_LINK = 18;
  private static final int NEW_QDISC = 36;
  private static final int NAME = 3;
  private static final int KIND = 1;
  private static final int INDEX_OFFSET = 4;
  private static final int ROOT = 0xffff_ffff;

  private Links() {}

  /** Deletes those of the devices that exist, also if a process has them open. */
  public static void delete(Path netns, String... devices) throws IOException {
    var _ =
        NetlinkSocket.call(
            netns,
            NetlinkSocket.ROUTE,
            "cannot delete " + String.join(" and ", devices),
            socket -> {
              for (String device : devices) {
                try {
                  socket.change(DELETE_LINK, 0, ints(0, 0, 0, 0), attribute(NAME, device));
                } catch (NetlinkSocket.Refusal e) {
                  if (e.errno() != Errno.ENODEV) {
                    throw e;
                  }
                }
              }
              return true;
            });
  }

  /** Has a device send without a qdisc. */
  public static void removeQdisc(Path netns, String device) throws IOException {
    var _ =
        NetlinkSocket.call(
            netns,
            NetlinkSocket.ROUTE,
            "cannot set the qdisc of " + device,
            socket -> {
              int index =
                  socket
                      .get(GET_LINK, ints(0, 0, 0, 0), attribute(NAME, device))
                      .getInt(INDEX_OFFSET);
              socket.change(
                  NEW_QDISC,
                  NetlinkSocket.CREATE | NetlinkSocket.REPLACE,
                  ints(0, index, 0, ROOT, 0),
                  attribute(KIND, "noqueue"));
              return true;
            });
  }
}
