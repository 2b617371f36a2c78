package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.TapAttachment;
import io.meshd.dataplane.flowcache.Hooks.Hook;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.netlink.TrafficControl;
import io.meshd.dataplane.sys.socket.DeviceSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ports that have a {@link VethPair}: makes their devices, and attaches the programs. Callers
 * hold the data plane's lock.
 */
public final class VethPorts {
  private static final Logger LOG = LoggerFactory.getLogger(VethPorts.class);

  private static final String TAP_FILTER = "meshd_tap";
  private static final String PORT_FILTER = "meshd_port";

  private final boolean wanted;
  private final Path host;
  private final DeviceSocket devices;
  private final TrafficControl trafficControl;
  private final ProgramLoader loader;

  /** Ports with a veth, by name. */
  private final Map<String, Devices> ports = new HashMap<>();

  /** Those of them whose devices were given this process's programs. */
  private final Set<String> attached = new HashSet<>();

  /** Indexes of a port's devices on the host's side. */
  private record Devices(int veth, int tap) {}

  VethPorts(boolean wanted, Path host, DeviceSocket devices, ProgramLoader loader) {
    this.wanted = wanted;
    this.host = host;
    this.devices = devices;
    this.loader = loader;
    trafficControl = new TrafficControl(host);
  }

  /** Whether a new port gets a veth. */
  public boolean canCreateVeth() {
    return loader.canCreateVeth(ports.isEmpty());
  }

  /** Whether the TAP is on the host's side, beside a veth. */
  public static boolean isBesideVeth(String tap) {
    return VethPair.isTap(tap);
  }

  /** Whether the port's veth is still there, if it has one. */
  public boolean isWhole(String name) {
    return !ports.containsKey(name) || devices.index(pair(name).vethName()) > 0;
  }

  /**
   * Makes the veth of a port, unless it has one or its network is encrypted.
   *
   * @return the TAP that belongs beside the veth, to be opened and then given to {@link #connect};
   *     null if the endpoint has a TAP itself, or is to get one
   * @throws IOException with a message for users
   */
  public @Nullable TapAttachment prepare(TapAttachment asked, boolean encrypted)
      throws IOException {
    VethPair pair = pair(asked.port());
    int veth = devices.index(pair.vethName());
    if ((encrypted || !wanted) && veth < 0) {
      return null;
    }
    VethPair.Found found = VethPair.find(asked, veth);
    switch (found) {
      case THIS_VETH -> {
        loader.load();
        VethPair.keepNeighbours(asked);
      }
      case OTHER_DEVICE -> {
        return null;
      }
      case NOTHING -> {
        if (encrypted || !canCreateVeth()) {
          return null;
        }
        pair.make(asked, devices);
      }
    }
    return new TapAttachment(asked.port(), host, pair.tapName());
  }

  private VethPair pair(String name) {
    return new VethPair(name, host);
  }

  /**
   * Joins the veth and the TAP of a port at the next {@link FlowCache#learn}. Until then, a port of
   * an earlier daemon keeps that one's programs.
   *
   * @param name the port's
   * @return whether the port is new, or has new devices
   */
  public boolean connect(String name) throws IOException {
    VethPair pair = pair(name);
    loader.load();
    Devices both =
        new Devices(
            Errno.check(devices.index(pair.vethName()), "no device " + pair.vethName()),
            Errno.check(devices.index(pair.tapName()), "no device " + pair.tapName()));
    if (both.equals(ports.get(name))) {
      return false;
    }
    pair.up();
    disconnect(name); // old devices would stay in the programs' map
    ports.put(name, both);
    return true;
  }

  /** Takes a port from the kernel; the next tables do not have it. */
  public void disconnect(String name) {
    Devices gone = ports.remove(name);
    attached.remove(name);
    Programs loaded = loader.programs();
    if (gone != null && loaded != null) {
      loaded.forgetPort(gone.veth);
      loaded.forgetPort(gone.tap);
    }
  }

  /** Deletes a port's devices, and returns whether it had any. */
  boolean delete(String name) throws IOException {
    disconnect(name);
    VethPair pair = pair(name);
    boolean there = devices.index(pair.vethName()) > 0 || devices.index(pair.tapName()) > 0;
    if (there) {
      pair.delete();
    }
    return there;
  }

  /** Tells the programs the ports' networks; the switch gets all frames of ports without one. */
  void learn(Programs loaded, Map<String, Integer> vnis) {
    ports.forEach((name, both) -> learn(loaded, name, both, vnis.getOrDefault(name, 0)));
  }

  private void learn(Programs loaded, String name, Devices both, int vni) {
    try {
      loaded.port(both.veth, both.tap, vni);
      if (!attached.contains(name)) {
        loaded.port(both.tap, both.veth, 0);
        attached.add(name); // after a failure, Hooks retries and reports
        trafficControl.attach(both.tap, loaded.fromTap, TAP_FILTER);
        trafficControl.attach(both.veth, loaded.fromPort, PORT_FILTER);
      }
    } catch (IOException e) {
      LOG.warn("flow-cache: cannot attach the eBPF programs to port {}: {}", name, e.getMessage());
    }
  }

  int veth(String name) {
    Devices both = ports.get(name);
    return both == null ? 0 : both.veth;
  }

  public boolean has(String name) {
    return ports.containsKey(name);
  }

  boolean isEmpty() {
    return ports.isEmpty();
  }

  /** The filters that the ports' devices should have. */
  List<Hook> hooks(Programs loaded) {
    List<Hook> all = new ArrayList<>();
    for (String name : attached) {
      Devices both = ports.get(name);
      if (both != null && isWhole(name)) {
        VethPair pair = pair(name);
        all.add(new Hook(name, pair.tapName(), both.tap, loaded.fromTap, TAP_FILTER));
        all.add(new Hook(name, pair.vethName(), both.veth, loaded.fromPort, PORT_FILTER));
      }
    }
    return all;
  }
}
