package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.sys.socket.SocketChoice;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Redirects the switch's datagrams to its sockets while the kernel has {@link VxlanPort}. Callers
 * hold the data plane's lock.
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
   * Redirects datagrams for the switch to a socket on another port, so that the kernel can bind the
   * VXLAN port.
   *
   * @throws IOException if that is not possible here, with a message for users
   */
  public void start(int socketPort) throws IOException {
    vxlanPort = new VxlanPort(host, local.toString(), port, socketPort);
    socketPort(socketPort);
  }

  /** Has the kernel take VXLAN's port if it is free; to be called until then. */
  public void takePort() {
    VxlanPort current = vxlanPort;
    if (current != null) {
      try {
        current.take();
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

  /** Removes the redirect. */
  public void stop() {
    socketPort(0);
    close();
  }

  /** Spreads the redirected datagrams over the sockets on these loopback ports too. */
  public void spreadOver(List<Integer> loopbackPorts, SocketChoice choice) {
    Programs loaded = loader.programs();
    if (loaded != null) {
      loaded.shared.otherSockets(loopbackPorts, choice);
    }
  }

  /** See {@link SharedState#SOCKET_COALESCES}. */
  public void socketCoalesces(boolean on) {
    Programs loaded = loader.programs();
    if (loaded != null) {
      loaded.shared.socketCoalesces(on);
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
