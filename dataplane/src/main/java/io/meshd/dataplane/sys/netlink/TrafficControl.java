package io.meshd.dataplane.sys.netlink;

import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.attribute;
import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.nested;

import io.meshd.dataplane.sys.Errno;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Set;

/**
 * Has BPF programs see each frame that a device receives, before the network stack does: a filter
 * of tc-bpf(8) at the device's clsact, or at an ingress qdisc that it has already. A message is a
 * struct tcmsg (linux/rtnetlink.h), then attributes.
 *
 * <pre>
 * 0 family (4) | 4 device index (4) | 8 handle (4) | 12 parent (4) | 16 priority, protocol (4)
 * </pre>
 *
 * @param netns the devices' network namespace
 */
public record TrafficControl(Path netns) {
  private static final int NEW_QDISC = 36;
  private static final int DELETE_QDISC = 37;
  private static final int NEW_FILTER = 44;
  private static final int DELETE_FILTER = 45;
  private static final int GET_FILTER = 46;

  private static final int ROOT = 0xffff_ffff;

  /** Without a handle, the kernel would replace a qdisc of another kind. */
  private static final int ROOT_HANDLE = 0x4789_0000;

  private static final int CLSACT = 0xffff_fff1;
  private static final int CLSACT_HANDLE = 0xffff_0000;
  private static final int INGRESS = 0xffff_fff2;
  private static final int EGRESS = 0xffff_fff3;

  /** Our filter among those that others may have at a device: VXLAN's port. */
  private static final int PRIORITY = 4789;

  private static final int ALL_PROTOCOLS = Short.reverseBytes((short) 3) & 0xffff;
  private static final int WHICH = PRIORITY << 16 | ALL_PROTOCOLS;
  private static final int HANDLE = 1;

  private static final int HEADER_BYTES = 20;
  private static final int KIND = 1;
  private static final int OPTIONS = 2;
  private static final int BPF_DESCRIPTOR = 6;
  private static final int BPF_NAME = 7;
  private static final int BPF_FLAGS = 8;

  /** The program itself says what becomes of a frame. */
  private static final int DIRECT_ACTION = 1;

  /** Has a program see what the device receives, in place of an earlier one of ours. */
  public void attach(int device, int program, String name) throws IOException {
    NetlinkSocket.run(
        netns,
        "cannot attach a BPF program",
        socket -> {
          int flags = NetlinkSocket.CREATE | NetlinkSocket.EXCLUSIVE;
          socket.ignoring(
              Set.of(Errno.EEXIST), _ -> socket.change(NEW_QDISC, flags, clsact(device)));
          socket.change(
              NEW_FILTER,
              NetlinkSocket.CREATE,
              header(device, HANDLE, INGRESS, WHICH),
              attribute(KIND, "bpf"),
              nested(
                  OPTIONS,
                  attribute(BPF_DESCRIPTOR, program),
                  attribute(BPF_NAME, name),
                  attribute(BPF_FLAGS, DIRECT_ACTION)));
        });
  }

  /**
   * Removes our program from a device, and the clsact if nobody else has a filter there. Does
   * nothing if the device does not have it.
   */
  public void detach(int device, String name) throws IOException {
    NetlinkSocket.run(
        netns,
        "cannot detach a BPF program",
        socket -> {
          if (!has(socket, device, name)) {
            return;
          }
          socket.change(
              DELETE_FILTER, 0, header(device, HANDLE, INGRESS, WHICH), attribute(KIND, "bpf"));
          if (filters(socket, device, INGRESS) + filters(socket, device, EGRESS) == 0) {
            // EINVAL: an ingress qdisc, which has the same handle and is the administrator's.
            socket.ignoring(
                Set.of(Errno.EINVAL), _ -> socket.change(DELETE_QDISC, 0, clsact(device)));
          }
        });
  }

  /** Whether the device has our program; {@code socket} must be in the device's namespace. */
  public static boolean has(NetlinkSocket socket, int device, String name) throws IOException {
    try {
      ByteBuffer filter =
          socket.get(GET_FILTER, header(device, HANDLE, INGRESS, WHICH), attribute(KIND, "bpf"));
      return NetlinkAttributes.after(HEADER_BYTES, filter).in(OPTIONS).text(BPF_NAME).equals(name);
    } catch (NetlinkSocket.Refusal e) {
      return false; // no device, no clsact or no filter
    }
  }

  /** Has a device send without a qdisc, unless it has one that is not the default. */
  public void removeQdisc(String device) throws IOException {
    NetlinkSocket.run(
        netns,
        "cannot set the qdisc of " + device,
        socket -> {
          try {
            socket.change(
                NEW_QDISC,
                NetlinkSocket.CREATE | NetlinkSocket.EXCLUSIVE,
                header(new LinkMessages(socket).index(device), ROOT_HANDLE, ROOT, 0),
                attribute(KIND, "noqueue"));
          } catch (NetlinkSocket.Refusal e) {
            if (e.errno() != Errno.EEXIST) {
              throw e;
            }
          }
        });
  }

  private static byte[] clsact(int device) {
    return NetlinkAttributes.join(
        header(device, CLSACT_HANDLE, CLSACT, 0), attribute(KIND, "clsact"));
  }

  private static int filters(NetlinkSocket socket, int device, int parent) throws IOException {
    int[] count = {0};
    socket.list(GET_FILTER, _ -> count[0]++, header(device, 0, parent, 0));
    return count[0];
  }

  private static byte[] header(int device, int handle, int parent, int which) {
    return NetlinkAttributes.ints(0, device, handle, parent, which);
  }
}
