package io.meshd.daemon.tasks.reconcile;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.link.IpChanges;
import io.meshd.daemon.host.link.Ipv6Interface;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.network.forwarding.OverlayNetwork;
import io.meshd.daemon.network.forwarding.PortNames;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.TapAttachment;
import io.meshd.dataplane.sys.netlink.AddressOption;
import io.meshd.dataplane.sys.netlink.IpRoute;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.dataplane.vxlan.VxlanOverhead;
import java.io.CharConversionException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * TAPs in namespaces that a user made; containers have {@link ContainerTaps}. Each is recorded on
 * disk before it is made: a user's namespace is not searched for old devices, and its path may lead
 * to another namespace by then.
 */
final class EndpointTaps {
  private static final Path OWN_NETNS = Path.of("/proc/self/ns/net");

  /** The name of TAPs as a kind of interface, in {@code ip link}. */
  private static final String TAP = "tun";

  private final Dataplane dataplane;
  private final Path file;
  private final Map<String, Placed> placed;
  private final Set<String> attached = new HashSet<>();
  private final ReplyPaths replyPaths;
  private final NamespaceEndpoints endpoints = new NamespaceEndpoints();

  /** {@code inode}: of the namespace; tells it from another one at the same path. */
  private record Placed(
      @JsonProperty("netns") String netns,
      @JsonProperty("inode") long inode,
      @JsonProperty("device") String device) {}

  EndpointTaps(Dataplane dataplane, Path file, ReplyPaths replyPaths) throws IOException {
    this.dataplane = dataplane;
    this.replyPaths = replyPaths;
    this.file = file;
    Map<String, Placed> known = Map.of();
    try {
      known =
          Json.MAPPER.readValue(
              Files.readAllBytes(file), new TypeReference<Map<String, Placed>>() {});
    } catch (NoSuchFileException e) {
      // First start.
    } catch (JsonProcessingException | CharConversionException _) {
      DurableFiles.setAside(file, file);
    }
    this.placed = new TreeMap<>(known);
  }

  NamespaceEndpoints endpoints() {
    return endpoints;
  }

  /**
   * Attaches this node's endpoints and sets their addresses. First removes the devices of others,
   * whose names new ones may get.
   *
   * @param repair whether to look if somebody has changed the routes for their replies
   */
  void attach(ClusterState state, String nodeId, boolean repair) throws IOException {
    ErrorList problems = new ErrorList();
    problems.attempt(() -> removeOthers(state, nodeId));
    endpoints.retain(state.endpoints().keySet());
    for (EndpointRecord endpoint : state.endpoints().values()) {
      NetworkRecord network = state.networks().get(endpoint.attachment().networkId());
      if (endpoint.nodeId().equals(nodeId) && endpoint.container() == null && network != null) {
        problems.attempt(() -> connect(endpoint, network, repair));
      }
    }
    problems.throwIfAny();
  }

  private void connect(EndpointRecord endpoint, NetworkRecord network, boolean repair)
      throws IOException {
    try {
      String device = attach(endpoint, network);
      replyPaths.update(endpoint, network, repair);
      endpoints.works(endpoint.id(), device);
    } catch (IOException e) {
      endpoints.failed(endpoint.id(), String.valueOf(e.getMessage()));
      throw e;
    }
  }

  /** Returns the name of the endpoint's device. */
  private String attach(EndpointRecord endpoint, NetworkRecord network) throws IOException {
    OverlayNetwork.check(network);
    Path netns = Path.of(endpoint.netns());
    if (Files.notExists(netns)) {
      forget(endpoint.id());
      endpoints.namespaceIsGone(endpoint);
      throw new IOException(
          "endpoint " + endpoint.name() + ": the network namespace " + netns + " no longer exists");
    }
    String device = place(endpoint, netns).device();
    endpoints.namespaceExists(endpoint.id());
    TapAttachment tap = new TapAttachment(PortNames.endpoint(endpoint.id()), netns, device);
    boolean opened;
    try {
      opened =
          Files.isSameFile(netns, OWN_NETNS)
              ? dataplane.attachTap(tap) // a veth leads from one namespace to another
              : dataplane.attachEndpoint(tap, network.encrypted());
    } catch (IOException e) {
      forget(endpoint.id()); // another device may have the name now; the next pass looks
      throw e;
    }
    if (opened) {
      // Also in a namespace that was made again, which often has the inode of the old one.
      forget(endpoint.id());
    }
    if (attached.contains(endpoint.id())) {
      return device;
    }
    int mtu = OverlayNetwork.mtu(network, dataplane.underlay());
    String address = endpoint.attachment().address();
    IpChanges changes = new IpChanges();
    changes
        .mac(device, endpoint.attachment().mac())
        .mtu(device, mtu)
        .gsoMaxSegments(device, VxlanOverhead.segmentsPerBatch(mtu))
        .up(device)
        .address(device, network.withPrefix(address), AddressOption.BROADCAST);
    List<String> beside = network.subnetsBeside(address);
    if (beside != null) {
      beside.forEach(subnet -> changes.route(IpRoute.to(subnet, device).from(address)));
    }
    changes.apply(netns);
    String ipv6 = network.ipv6WithPrefix(address);
    if (ipv6 != null) {
      Ipv6Interface.configure(netns, device, ipv6);
    }
    attached.add(endpoint.id());
    return device;
  }

  /** Finds the place of the endpoint's device, and records a new one. */
  private Placed place(EndpointRecord endpoint, Path netns) throws IOException {
    long inode = inode(netns);
    Placed before = placed.get(endpoint.id());
    String known = null;
    if (before != null && before.netns().equals(endpoint.netns()) && before.inode() == inode) {
      if (attached.contains(endpoint.id())) {
        return before;
      }
      known = before.device();
    } else {
      forget(endpoint.id());
      if (before != null && netns.startsWith("/proc")) {
        endpoints.namespaceIsGone(endpoint);
        throw new IOException(
            "endpoint %s: the process of %s has exited and its PID was reused"
                .formatted(endpoint.name(), netns));
      }
    }
    Placed place = new Placed(endpoint.netns(), inode, device(endpoint, known, Link.list(netns)));
    if (!place.equals(before)) {
      placed.put(endpoint.id(), place);
      DurableFiles.write(file, Json.bytes(placed));
    }
    return place;
  }

  /**
   * The name of the endpoint's device. The cluster chooses it without knowing the user's own
   * devices in the namespace; if one of them has that name, the next free one is taken, as in
   * Docker.
   *
   * @param known the recorded name, or null
   */
  private static String device(EndpointRecord endpoint, @Nullable String known, List<Link> links) {
    Set<String> taken = new HashSet<>();
    for (Link link : links) {
      // A TAP whose MAC could not be set yet is known by its name.
      boolean own =
          link.mac().equals(endpoint.attachment().mac())
              || (link.kind().equals(TAP) && link.name().equals(known));
      if (!own) {
        taken.add(link.name());
      }
    }
    String name = known == null ? endpoint.interfaceName() : known;
    for (int number = 0; taken.contains(name); number++) {
      name = "eth" + number;
    }
    return name;
  }

  /** For an endpoint whose device is gone: the next one needs addresses and routes again. */
  private void forget(String id) {
    attached.remove(id);
    replyPaths.forget(id);
  }

  /** Removes the devices of endpoints that this node no longer has. */
  private void removeOthers(ClusterState state, String nodeId) throws IOException {
    ErrorList problems = new ErrorList();
    for (String id : List.copyOf(placed.keySet())) {
      EndpointRecord record = state.endpoints().get(id);
      if (record == null || !record.nodeId().equals(nodeId)) {
        problems.attempt(() -> remove(id));
      }
    }
    problems.throwIfAny();
  }

  void removeAll() throws IOException {
    ErrorList problems = new ErrorList();
    List.copyOf(placed.keySet()).forEach(id -> problems.attempt(() -> remove(id)));
    problems.throwIfAny();
  }

  private void remove(String id) throws IOException {
    Placed place = placed.get(id);
    dataplane.detachTap(PortNames.endpoint(id));
    attached.remove(id);
    if (place != null) {
      Path netns = Path.of(place.netns());
      if (Files.exists(netns) && inode(netns) == place.inode()) {
        String device = place.device();
        // A veth has gone with its host end; any other device of that name is the user's.
        if (Link.list(netns).stream()
            .anyMatch(link -> link.name().equals(device) && link.kind().equals(TAP))) {
          new IpChanges().delete(device).apply(netns);
        }
        replyPaths.remove(id, netns);
      }
    }
    replyPaths.forget(id);
    placed.remove(id);
    DurableFiles.write(file, Json.bytes(placed));
  }

  private static long inode(Path netns) throws IOException {
    return (Long) Files.getAttribute(netns, "unix:ino");
  }
}
