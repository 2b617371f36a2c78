package io.meshd.daemon.network.dns;

import io.meshd.daemon.host.firewall.ConntrackTable;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.ThreadShortage;
import io.meshd.dataplane.sys.netlink.NftTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers at 127.0.0.11 in one container, a task's or a user's. The Engine's DNS server there does
 * not know the swarm's names, and a network plugin cannot tell it whom to ask. So a listener in the
 * container's network namespace gets the queries first, by a NAT rule ahead of the Engine's, and
 * {@link EngineForwarder} passes on those for other names.
 *
 * <p>The rule's table belongs to a netlink socket, which is kept over restarts like the listener's.
 * So queries wait during a restart, and go to the Engine again once meshd is gone for longer.
 *
 * <p>Engines before 28 create the namespace after their last call to the plugin. A thread waits for
 * it, and is done long before the Engine has set up its own rules and the interfaces. Thread-safe.
 */
final class ContainerResolver {
  private static final Logger LOG = LoggerFactory.getLogger(ContainerResolver.class);
  private static final String TABLE = "meshd_dns";
  private static final int TCP = 6;
  private static final int UDP = 17;

  private static final Duration POLL = Duration.ofMillis(5);

  /** After so many polls the container's start is stuck or has failed, and polls become rare. */
  private static final int FAST_POLLS = 6000;

  private static final Duration RETRY = Duration.ofSeconds(1);

  private final Path sandbox;
  private final NameServer server;
  private final NameSockets sockets;
  private final Runnable onProblem;
  private volatile DnsClient client;
  private volatile @Nullable String problem;

  // Guarded by this.
  private @Nullable NameListener listener;
  private OptionalInt tableOwner = OptionalInt.empty();
  private boolean closed;

  /**
   * @param sandbox the container's network namespace, which may not exist yet
   * @param onProblem called when {@link #problem} is no longer null; must not block
   */
  ContainerResolver(
      Path sandbox, DnsClient client, NameServer server, NameSockets sockets, Runnable onProblem) {
    this.sandbox = sandbox;
    this.client = client;
    this.server = server;
    this.sockets = sockets;
    this.onProblem = onProblem;
  }

  /** Replaces what the container may see, from the next query on. */
  void setClient(DnsClient next) {
    client = next;
  }

  /**
   * Answers from now on, or as soon as possible.
   *
   * @param joining false for a container of an earlier daemon, which may be gone
   */
  void start(boolean joining) {
    if (!open()) {
      ThreadShortage.runEventually("names-container", () -> openLater(joining ? FAST_POLLS : 0));
    }
  }

  private void openLater(int fastPolls) {
    try {
      for (int i = 0; !open(); i++) {
        Thread.sleep(i < fastPolls && problem == null ? POLL : RETRY);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Why the container's queries still go to the Engine, or null. */
  @Nullable String problem() {
    return problem;
  }

  /** Returns false if it has to be called again. */
  private synchronized boolean open() {
    try {
      if (closed || !Files.exists(sandbox) || !NetworkNamespaces.isBound(sandbox)) {
        problem = null;
        return closed;
      }
      if (listener == null) {
        listener = server.listenInContainer(sandbox, sockets, _ -> client);
      }
      redirect(listener);
      problem = null;
      return true;
    } catch (IOException e) {
      boolean known = problem != null;
      problem =
          "container %s cannot resolve the swarm's names: %s"
              .formatted(client.name(), e.getMessage());
      if (!known) {
        onProblem.run();
      }
      return false;
    }
  }

  private void redirect(NameListener to) throws IOException {
    tableOwner = sockets.take(tableName(), false);
    if (tableOwner.isPresent()) {
      return;
    }
    NftTable table =
        new NftTable(TABLE)
            .chain("queries", "nat", NftTable.OUTPUT, NftTable.DESTINATION_NAT - 1)
            .rule(rule(UDP, to.udpPort()))
            .rule(rule(TCP, to.tcpPort()));
    try {
      int socket = table.applyWhileOpen(sandbox);
      tableOwner = OptionalInt.of(socket);
      sockets.keep(tableName(), socket);
    } catch (IOException e) {
      LOG.debug("using a table without an owner, as before Linux 5.12: {}", e.getMessage());
      table.apply(sandbox);
    }
    int port = to.udpPort();
    forgetFlows(translated -> translated != port);
  }

  /**
   * A long-lived socket, such as HAProxy's, keeps the translation of its first query. In the
   * background, because the kernel searches the flows of all namespaces.
   */
  private void forgetFlows(IntPredicate byTranslatedPort) {
    Thread.ofVirtual()
        .name("names-flows")
        .start(
            () -> {
              try {
                ConntrackTable.forgetUdp(
                    sandbox,
                    flow ->
                        flow.destination().equals(EngineForwarder.ADDRESS)
                            && flow.port() == EngineForwarder.PORT
                            && !flow.source().equals(EngineForwarder.SOURCE)
                            && byTranslatedPort.test(flow.translatedPort()));
              } catch (IOException e) {
                if (Files.exists(sandbox)) {
                  LOG.warn(
                      "open DNS sockets of container {} may get no responses: {}",
                      client.name(),
                      e.getMessage());
                }
              }
            });
  }

  private static byte[][] rule(int protocol, int port) {
    return new byte[][] {
      NftTable.to(EngineForwarder.ADDRESS),
      NftTable.toPort(protocol, EngineForwarder.PORT),
      NftTable.notFrom(EngineForwarder.SOURCE),
      NftTable.destinationNat(EngineForwarder.ADDRESS, port)
    };
  }

  private String tableName() {
    return sandbox + "/table";
  }

  /** Leaves all queries to the Engine again. */
  synchronized void remove() {
    boolean owned = tableOwner.isPresent();
    sockets.drop(tableName());
    close();
    if (listener == null) {
      return;
    }
    try {
      if (owned) {
        // This starts a process. A task leaves its last network when it stops, so it can wait.
        if (client.taskNetns() == null) {
          sockets.letGo();
        }
      } else if (NetworkNamespaces.isBound(sandbox)) {
        new NftTable(TABLE).apply(sandbox);
      }
    } catch (IOException e) {
      LOG.warn("cannot remove the DNS rules of container {}: {}", client.name(), e.getMessage());
    }
    int port = listener.udpPort();
    listener.close();
    if (client.taskNetns() == null) {
      forgetFlows(translated -> translated == port);
    }
  }

  /** Ends this process's part; the keeper has the sockets for the next one. */
  synchronized void close() {
    closed = true;
    tableOwner.ifPresent(Libc::close);
    tableOwner = OptionalInt.empty();
  }
}
