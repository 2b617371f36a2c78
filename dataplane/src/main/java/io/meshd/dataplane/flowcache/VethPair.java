package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.TapAttachment;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.dataplane.sys.netlink.LinkMessages;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.socket.DeviceSocket;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The devices of a port whose frames the kernel may forward: a veth from the endpoint's namespace
 * to the host's, and a TAP beside its host end. Their names follow from the port's, so that a later
 * daemon finds them. They have no addresses, and the network stack sees none of their frames.
 *
 * @param port name of the port
 * @param host the namespace of the host's end
 */
record VethPair(String port, Path host) {
  private static final Logger LOG = LoggerFactory.getLogger(VethPair.class);

  private static final String PREFIX = "mfc";
  private static final String VETH = PREFIX + "v";
  private static final String TAP = PREFIX + "t";
  private static final int HASH_BYTES = 5;

  /**
   * How many questions for a neighbour's MAC address may stay unanswered before the kernel forgets
   * the neighbour. It asks once a second, and carries frames for less time than this without a
   * daemon.
   */
  private static final int NEIGHBOUR_QUESTIONS = 40;

  /** Takes every frame; the endpoint's own MTU is what limits it. */
  private static final int LARGEST_MTU = 65_521;

  String vethName() {
    return VETH + hash();
  }

  String tapName() {
    return TAP + hash();
  }

  /** Whether a TAP with this name is beside a veth. */
  static boolean isTap(String device) {
    return device.startsWith(TAP);
  }

  private String hash() {
    try {
      byte[] hash =
          MessageDigest.getInstance("SHA-256").digest(port.getBytes(StandardCharsets.UTF_8));
      return HexFormat.of().formatHex(hash, 0, HASH_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has SHA-256", e);
    }
  }

  /** What is at the place where the endpoint's device is to be. */
  enum Found {
    NOTHING,
    /** The other end of this port's veth. */
    THIS_VETH,
    OTHER_DEVICE
  }

  /**
   * @param hostIndex index of the device named {@link #vethName}, or negative if there is none
   */
  static Found find(TapAttachment asked, int hostIndex) throws IOException {
    return NetlinkSocket.call(
        asked.netns(),
        "cannot read device " + asked.device(),
        socket -> {
          try {
            Link link = new LinkMessages(socket).get(asked.device());
            boolean ours = link.kind().equals("veth") && link.peer() == hostIndex;
            return ours ? Found.THIS_VETH : Found.OTHER_DEVICE;
          } catch (NetlinkSocket.Refusal e) {
            if (e.errno() == Errno.ENODEV) {
              return Found.NOTHING;
            }
            throw e;
          }
        });
  }

  /** Makes the veth, in place of one of the same port that led elsewhere. */
  void make(TapAttachment asked, DeviceSocket devices) throws IOException {
    delete();
    NetlinkSocket.run(
        host,
        "cannot create device " + asked.device() + " in " + asked.netns(),
        socket ->
            new LinkMessages(socket)
                .addVeth(vethName(), LARGEST_MTU, asked.device(), asked.netns()));
    // Segments that come one by one are joined in the endpoint's namespace, which needs both.
    devices.segmentation(vethName(), false);
    var _ =
        Netns.callIo(
            asked.netns(),
            () -> {
              try (DeviceSocket endpoints = DeviceSocket.open()) {
                endpoints.joining(asked.device(), true);
              }
              return true;
            });
    keepNeighbours(asked);
  }

  /**
   * Lets the endpoint keep a neighbour's MAC address while no daemon runs that could answer
   * questions for it. A device that is moved to another namespace forgets this setting.
   */
  static void keepNeighbours(TapAttachment asked) {
    for (String family : List.of("ipv4", "ipv6")) {
      Path setting = Path.of("/proc/sys/net", family, "neigh", asked.device(), "ucast_solicit");
      try {
        var _ =
            Netns.callIo(
                asked.netns(),
                () -> Files.writeString(setting, Integer.toString(NEIGHBOUR_QUESTIONS)));
      } catch (IOException e) {
        LOG.debug(
            "cannot set the neighbor probe count of {}; keeping the default: {}",
            asked.device(),
            e.getMessage());
      }
    }
  }

  /** Sets the host's ends up, without addresses of their own. */
  void up() throws IOException {
    up(host, vethName(), tapName());
  }

  static void up(Path host, String... devices) throws IOException {
    NetlinkSocket.run(
        host,
        "cannot bring up " + String.join(" and ", devices),
        socket -> {
          LinkMessages links = new LinkMessages(socket);
          for (String device : devices) {
            withoutIpv6(device);
            links.mtu(device, LARGEST_MTU);
            links.up(device);
          }
        });
  }

  /** How one of the host's ends differs from what {@link #up} set; null if it does not. */
  static @Nullable String fault(NetlinkSocket socket, String device) throws IOException {
    Link link;
    try {
      link = new LinkMessages(socket).get(device);
    } catch (NetlinkSocket.Refusal e) {
      return "cannot read " + device + ": " + e.getMessage();
    }
    if (!link.up()) {
      return device + " is down";
    }
    int mtu = link.mtu();
    return mtu == LARGEST_MTU ? null : "%s has MTU %d, not %d".formatted(device, mtu, LARGEST_MTU);
  }

  /** Keeps the host from looking for IPv6 routers and neighbours there. */
  private static void withoutIpv6(String device) {
    Path setting = Path.of("/proc/sys/net/ipv6/conf", device, "disable_ipv6");
    try {
      Files.writeString(setting, "1");
    } catch (IOException e) {
      LOG.debug(
          "cannot disable IPv6 on {}; the host may send router solicitations there: {}",
          device,
          e.getMessage());
    }
  }

  /** Deletes all of them that exist; the endpoint's device goes with the veth's host end. */
  void delete() throws IOException {
    Link.delete(host, vethName(), tapName());
  }

  /**
   * Deletes TAPs whose veth is gone.
   *
   * @return whether there is any veth of a port
   */
  static boolean removeOrphans(Path host) throws IOException {
    return NetlinkSocket.call(
        host,
        "cannot list network devices",
        socket -> {
          LinkMessages links = new LinkMessages(socket);
          Set<String> names = links.list().stream().map(Link::name).collect(Collectors.toSet());
          for (String name : names) {
            if (isTap(name)
                && !name.equals(ProbePort.DEVICE)
                && !names.contains(VETH + name.substring(TAP.length()))) {
              links.delete(name);
            }
          }
          return names.stream().anyMatch(name -> name.startsWith(VETH));
        });
  }
}
