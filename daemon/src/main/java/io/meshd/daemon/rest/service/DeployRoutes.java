package io.meshd.daemon.rest.service;

import io.meshd.api.Deploys;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.DeployTicket;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.format.Command;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/** The routes of {@link Deploys}. */
final class DeployRoutes {
  private final ClusterAccess cluster;
  private final AtomicLong issued = new AtomicLong();

  DeployRoutes(ClusterAccess cluster) {
    this.cluster = cluster;
  }

  void addTo(Routes routes) {
    cluster.add(routes, "GET", Deploys.TICKET, this::ticket);
    cluster.add(routes, "POST", Deploys.BEGIN, this::begin);
    cluster.add(routes, "POST", Deploys.RELEASE, this::release);
  }

  /**
   * The clock orders the tickets of different leaders. A ticket also exceeds the stored ones, so
   * that a clock which was ahead locks nobody out.
   */
  private void ticket(Exchange exchange, Proposer proposer) {
    ClusterState state = proposer.state();
    String stack = Objects.requireNonNullElse(exchange.query("stack"), "");
    long least = Math.max(cluster.clock().millis(), DeployTicket.newest(state, stack) + 1);
    boolean storable = CommandFormat.agreed(state) >= CommandFormat.UNDO_POINTS;
    exchange.respond(
        200,
        new Deploys.Ticket(storable ? issued.updateAndGet(last -> Math.max(last + 1, least)) : 0));
  }

  private void begin(Exchange exchange, Proposer proposer) {
    DeployTicket ticket = required(exchange);
    ClusterAccess.propose(
        proposer, new Command.BeginDeploy(cluster.now(), ticket.stack(), ticket.number()));
    exchange.respond(200, null);
  }

  private void release(Exchange exchange, Proposer proposer) {
    DeployTicket ticket = required(exchange);
    String deploy = ServiceRoutes.deploy(exchange);
    Deploys.Release release = exchange.json(Deploys.Release.class);
    if (deploy == null || !String.valueOf(release.digest()).matches("[0-9a-f]{64}")) {
      throw new ApiException(400, "this call needs a deploy's ID, and a SHA-256 digest in hex");
    }
    Command command =
        new Command.AnnounceRelease(
            cluster.now(),
            ticket.stack(),
            ticket.number(),
            deploy,
            release.digest(),
            release.changes());
    exchange.respond(200, new Deploys.Id(ClusterAccess.propose(proposer, command)));
  }

  private static DeployTicket required(Exchange exchange) {
    DeployTicket ticket = DeployTicket.of(exchange);
    if (ticket == null) {
      throw new ApiException(400, "this call needs the header " + Deploys.HEADER);
    }
    return ticket;
  }
}
