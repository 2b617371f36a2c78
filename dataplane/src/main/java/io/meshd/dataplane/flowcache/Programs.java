package io.meshd.dataplane.flowcache;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.meshd.dataplane.flowcache.Fields.Port;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.bpf.Assembler;
import io.meshd.dataplane.sys.bpf.Bpf;
import io.meshd.dataplane.vxlan.PathTable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The three programs, loaded, and their maps. Filters hold them after this process has ended, so
 * closing frees only what no filter uses.
 */
final class Programs implements AutoCloseable {
  /** Two devices for each port. */
  private static final int MOST_DEVICES = 1 << 16;

  private final List<Integer> descriptors = new ArrayList<>();
  private final int ports;
  final SharedState shared;
  final EndpointTable endpoints;
  final PathLimits paths;
  final BalancedFlows flows;
  final GrantTable grants;
  final PreservedTable preserved;
  final BackendGenerations generations;

  /** Sees what an endpoint sends, at the host end of its veth. */
  final int fromPort;

  /** Sees what the switch writes to a port's TAP. */
  final int fromTap;

  /** Sees what the underlay's interface receives. */
  final int fromUnderlay;

  /**
   * @param flowCapacity number of flows through virtual IPs
   * @param preservedCapacity number of entries of {@link PreservedTable}
   * @throws IOException if the kernel refuses, with its reason
   */
  Programs(int flowCapacity, int preservedCapacity) throws IOException {
    shared = SharedState.open();
    generations = new BackendGenerations(shared);
    try {
      endpoints = new EndpointTable();
    } catch (IOException e) {
      shared.close();
      throw e;
    }
    try {
      paths = new PathLimits();
    } catch (IOException e) {
      endpoints.close();
      shared.close();
      throw e;
    }
    try {
      flows = new BalancedFlows(shared, flowCapacity);
    } catch (IOException e) {
      paths.close();
      endpoints.close();
      shared.close();
      throw e;
    }
    try {
      grants = new GrantTable(opened(GrantTable.createMap()));
      preserved = new PreservedTable(opened(PreservedTable.createMap(preservedCapacity)));
      ports = opened(Bpf.hashMap("meshd_ports", Integer.BYTES, Port.BYTES, MOST_DEVICES));
      fromPort =
          load(
              "meshd_port",
              PortProgram.write(
                  ports,
                  endpoints.map(),
                  paths.map(),
                  flows.map(),
                  grants.map(),
                  preserved.map(),
                  shared.map()));
      fromTap = load("meshd_tap", TapProgram.write(ports));
      fromUnderlay =
          load(
              "meshd_underlay",
              UnderlayProgram.write(
                  endpoints.map(),
                  paths.map(),
                  flows.map(),
                  grants.map(),
                  preserved.map(),
                  shared.map()));
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  private int load(String name, Assembler code) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      return opened(Bpf.classifier(name, code.program(arena)));
    }
  }

  private int opened(int descriptor) {
    descriptors.add(descriptor);
    return descriptor;
  }

  void use(PathTable table) {
    shared.largestFrame(table.smallestFrame());
    paths.use(table);
  }

  /**
   * Tells the programs what is on the other side of a device.
   *
   * @param vni the network's, if the kernel may forward frames that the device receives; or 0
   */
  void port(int device, int other, int vni) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment value = arena.allocate(Port.BYTES, 8);
      value.set(JAVA_INT, Port.OTHER_DEVICE.offset(), other);
      value.set(JAVA_INT, Port.VNI.offset(), Wire.order(vni << Byte.SIZE));
      int result = Bpf.put(ports, arena.allocateFrom(JAVA_INT, device), value);
      Errno.check(result, "cannot add a port to the BPF map");
    }
  }

  void forgetPort(int device) {
    try (Arena arena = Arena.ofConfined()) {
      Bpf.remove(ports, arena.allocateFrom(JAVA_INT, device));
    }
  }

  @Override
  public void close() {
    Collections.reverse(descriptors);
    descriptors.forEach(Libc::close);
    flows.close();
    paths.close();
    endpoints.close();
    shared.close();
  }
}
