package io.meshd.dataplane.sys.bpf;

import static io.meshd.dataplane.sys.bpf.Bpf.instruction;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.netlink.NftTable;
import java.io.IOException;

/**
 * The filter of a socket that receives VXLAN ({@code SO_ATTACH_BPF} in socket(7)). It admits only
 * datagrams that were sent to VXLAN's port, also if a BPF program or {@link NftTable#setUdpPort}
 * has redirected them to another one. The nodes' firewalls keep tasks only from VXLAN's port, and a
 * socket on another port outlives the daemon and the nftables rule that closes that port.
 *
 * <p>A socket has one filter, and a new one replaces it. So whatever else has to run for each
 * datagram is a part of this program.
 */
public final class VxlanSocketFilter {
  private static final int SOL_SOCKET = 1;
  private static final int SO_ATTACH_BPF = 50;

  private VxlanSocketFilter() {}

  /**
   * Attaches the program below. The socket keeps its previous filter if that fails.
   *
   * <pre>
   * r6 = r1                          the datagram
   * r0 = its destination port
   * if r0 == port goto admit
   * r0 = its mark
   * if r0 == REDIRECTED goto admit
   * return 0
   * admit: onAdmit
   * return its length
   * </pre>
   *
   * @param port VXLAN's
   * @param onAdmit instructions that leave r6 unchanged
   */
  public static void attach(int socket, int port, long... onAdmit) throws IOException {
    long[] check = {
      instruction(0xbf, 0x16, 0, 0),
      instruction(0x28, 0, 0, 2),
      instruction(0x15, 0, 4, port),
      instruction(0x61, 0x60, 8, 0),
      instruction(0x15, 0, 2, NftTable.REDIRECTED),
      instruction(0xb7, 0, 0, 0),
      instruction(0x95, 0, 0, 0)
    };
    int program = Bpf.socketFilter("meshd_vxlan", check, onAdmit, Bpf.passAll());
    try {
      Errno.check(
          Libc.setsockopt(socket, SOL_SOCKET, SO_ATTACH_BPF, program),
          "cannot filter a UDP socket");
    } finally {
      Libc.close(program);
    }
  }
}
