package io.meshd.daemon.network.ingress;

import io.meshd.daemon.network.ingress.IngressPort.Backend;
import io.meshd.daemon.network.ingress.IngressPort.Balancing;
import io.meshd.daemon.network.ingress.IngressPort.ClientAddress;
import io.meshd.daemon.network.ingress.IngressPort.Protocol;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Published ports and their backends, with defaults for what a test does not name. */
public final class TestPorts {
  private TestPorts() {}

  /** A port for everybody. */
  public static IngressPort port(
      Protocol protocol,
      int publishedPort,
      @Nullable String hostIp,
      String serviceName,
      ClientAddress clientAddress,
      PreservationConfig preserving,
      Balancing balancing,
      List<Backend> backends,
      boolean wantsTasks) {
    return new IngressPort(
        protocol,
        publishedPort,
        hostIp,
        serviceName,
        clientAddress,
        preserving,
        balancing,
        backends,
        wantsTasks,
        false,
        null);
  }

  /** A TCP port with all defaults. */
  public static IngressPort port(int publishedPort, String serviceName, List<Backend> backends) {
    return port(
        Protocol.TCP,
        publishedPort,
        null,
        serviceName,
        ClientAddress.SNAT,
        PreservationConfig.NONE,
        Balancing.DEFAULT,
        backends,
        true);
  }

  /** A backend on an overlay without IPv6. */
  public static Backend backend(
      String taskId, String address, int port, int weight, boolean local, long readySinceMillis) {
    return new Backend(taskId, address, null, port, weight, local, readySinceMillis);
  }

  /** The proxy's tables of these ports' backends, for measuring them. */
  public static List<?> pools(List<IngressPort> ports) {
    List<BackendPool> pools = new ArrayList<>();
    for (IngressPort port : ports) {
      pools.add(new BackendPool());
      pools.getLast().replace(port.backends(), port.balancing());
    }
    return pools;
  }

  /** A backend with all defaults. */
  public static Backend backend(String taskId, String address, int port) {
    return backend(taskId, address, port, 100, false, 0);
  }
}
