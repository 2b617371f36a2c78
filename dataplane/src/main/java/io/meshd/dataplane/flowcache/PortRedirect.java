package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.IpAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leads the switch's datagrams to its sockets while the kernel has {@link VxlanPort}. Callers hold
 * the data plane's lock.
 */
public final class PortRedirect {
  private static final Logger LOG = LoggerFactory.getLogger(PortRedirect.class);

  private final Path host;
  private final IpAddress local;
  private final int port;
  private final ProgramLoader loader;
  private @Nullable VxlanPort vxlanPort;

  PortRedirect(Path host, IpAddress local, int port, ProgramLoader loader) {
    this.host = host;
    this.local = local;
    this.port = port;
    this.loader = loader;
  }

  /**
   * Leads datagrams for the switch to a socket with another port than VXLAN's, which the kernel can
   * then have.
   *
   * @throws IOException if that is not possible here, with a message for users
   */
  public void leadTo(int socketPort) throws IOException {
    vxlanPort = new VxlanPort(host, local.toString(), port, socketPort);
    socketPort(socketPort);
  }

  /** Has the kernel take VXLAN's port if it is free; to be called until then. */
  public void takePort() {
    VxlanPort led = vxlanPort;
    if (led != null) {
      try {
        led.take();
      } catch (IOException e) {
        LOG.debug("flow-cache: {}; will retry", e.getMessage());
      }
    }
  }

  /** Has the kernel give up VXLAN's port, so that a socket can have it. */
  public void releasePort() throws IOException {
    if (vxlanPort != null) {
      vxlanPort.release();
    }
  }

  /** Ends {@link #leadTo}. */
  public void leadBack() {
    socketPort(0);
    close();
  }

  /** While {@link #leadTo} holds: shares its datagrams with the sockets on these loopback ports. */
  public void leadAlsoTo(List<Integer> loopbackPorts) {
    Programs loaded = loader.programs();
    if (loaded != null) {
      loaded.shared.otherSockets(loopbackPorts);
    }
  }

  private void socketPort(int number) {
    Programs loaded = loader.programs();
    if (loaded != null) {
      loaded.shared.socketPort(number);
    }
  }

  /** The programs go on giving datagrams to the socket, which outlives this process. */
  void close() {
    if (vxlanPort != null) {
      vxlanPort.close();
      vxlanPort = null;
    }
  }
}
