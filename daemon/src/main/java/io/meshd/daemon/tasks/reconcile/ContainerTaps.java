package io.meshd.daemon.tasks.reconcile;

import io.meshd.daemon.host.link.IpChanges;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.network.forwarding.OverlayNetwork;
import io.meshd.daemon.network.forwarding.PortNames;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.tasks.egress.EgressTable;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.TapAttachment;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.dataplane.vxlan.VxlanOverhead;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TAPs of containers, or veths with {@code flow-cache: kernel}. Each is made in the host's
 * namespace. Docker moves it into the container's namespace and gives it a name and addresses,
 * while the data plane keeps its descriptor. A later daemon finds it there by its MAC, whatever its
 * name. After Docker has released it, the TAP is in the host's namespace again, or gone.
 *
 * <p>Thread-safe; each call concerns one device and can be repeated.
 */
public final class ContainerTaps {
  private static final Logger LOG = LoggerFactory.getLogger(ContainerTaps.class);

  private static final String PREFIX = "mt";
  private static final int NAME_LENGTH = 15;

  /** Docker's IDs are hexadecimal. */
  private static final Pattern NAME = Pattern.compile(PREFIX + "[0-9a-f]{13}");

  /** Time for Docker to move a device after it has got its name. */
  private static final Duration MOVE = Duration.ofSeconds(30);

  private static final Duration MOVE_POLL = Duration.ofMillis(100);

  /** Short, so that a TAP is ready before the container's process starts. */
  private static final Duration TAP_POLL = Duration.ofMillis(5);

  private static final Path OWN_NETNS = Path.of("/proc/self/ns/net");

  private final Dataplane dataplane;
  private final @Nullable Path hostNetns;

  public record Port(String name) {
    /** For a container that is no task. */
    public static Port ofEndpoint(String endpointId) {
      return new Port(PortNames.endpoint(endpointId));
    }

    /** For a container that is a task. */
    public static Port ofTask(String taskId, String networkId) {
      return new Port(PortNames.task(taskId, networkId));
    }
  }

  /** {@code hostNetns}: where Docker looks for devices, null for the daemon's own namespace. */
  public ContainerTaps(Dataplane dataplane, @Nullable Path hostNetns) {
    this.dataplane = dataplane;
    this.hostNetns = hostNetns;
  }

  /**
   * The device's name until Docker renames it.
   *
   * @param id Docker's ID
   */
  public static String device(String id) {
    return PREFIX + id.substring(0, Math.min(NAME_LENGTH - PREFIX.length(), id.length()));
  }

  /**
   * Makes the device in the host's namespace, down, and attaches it.
   *
   * @throws IOException also when this node cannot carry the network; the message says why
   */
  public void make(Port port, String device, NetworkRecord network) throws IOException {
    OverlayNetwork.check(network);
    Path host = hostNetns == null ? OWN_NETNS : hostNetns;
    dataplane.attachEndpoint(new TapAttachment(port.name(), host, device), network.encrypted());
    int mtu = OverlayNetwork.mtu(network, dataplane.underlay());
    new IpChanges()
        .mtu(device, mtu)
        .gsoMaxSegments(device, VxlanOverhead.segmentsPerBatch(mtu))
        .apply(hostNetns);
  }

  /**
   * Attaches a device that an earlier daemon made and Docker has moved.
   *
   * @param sandbox path of the container's namespace, which may be gone
   * @return whether the namespace has a device with this MAC
   */
  public boolean takeAgain(Port port, Path sandbox, String mac) throws IOException {
    // The file of a namespace stays behind after Docker has unmounted it.
    if (!NetworkNamespaces.isBound(sandbox)) {
      return false;
    }
    for (Link link : Link.list(sandbox)) {
      if (mac.equals(link.mac())) {
        dataplane.attachEndpoint(new TapAttachment(port.name(), sandbox, link.name()));
        return true;
      }
    }
    return false;
  }

  /**
   * Sets a new device up again once Docker has moved it, because the kernel forgets its settings on
   * the way. Does not wait for that.
   */
  public void follow(Port port, Path sandbox, String mac) {
    Thread.ofVirtual()
        .name("moved-device")
        .start(
            () -> {
              long until = System.nanoTime() + MOVE.toNanos();
              try {
                while (!dataplane.followMove(port.name()) && System.nanoTime() - until < 0) {
                  Thread.sleep(TAP_POLL);
                }
                while (!dataplane.kernelLease().isZero()
                    && !takeAgain(port, sandbox, mac)
                    && System.nanoTime() - until < 0) {
                  Thread.sleep(MOVE_POLL);
                }
              } catch (IOException e) {
                LOG.debug(
                    "cannot set up the device of port {} after Docker moved it: {}",
                    port,
                    e.getMessage());
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            });
  }

  /** Marks a new device as an overlay's for the {@link EgressTable}, before Docker moves it. */
  public void exemptFromEgressRules(String device) throws IOException {
    new IpChanges().group(device, EgressTable.OVERLAY_GROUP).apply(hostNetns);
  }

  /** Removes the device, wherever it is. */
  public void remove(Port port, String device) throws IOException {
    dataplane.detachTap(port.name());
    new IpChanges().delete(device).apply(hostNetns);
  }

  /**
   * Deletes TAPs in the host's namespace that belong to no container.
   *
   * @param known names of the devices in use. Read after the namespace is listed: a container's
   *     device is recorded before it is made, so a new one is never deleted
   */
  public void removeOthers(Supplier<Set<String>> known) throws IOException {
    List<Link> links = Link.list(hostNetns);
    Set<String> devices = known.get();
    IpChanges changes = new IpChanges();
    for (Link link : links) {
      String name = link.name();
      boolean ours = link.kind().equals("tun") || link.kind().equals("veth");
      if (ours && NAME.matcher(name).matches() && !devices.contains(name)) {
        changes.delete(name);
      }
    }
    changes.apply(hostNetns);
  }
}
