package io.meshd.daemon.observe.doctor.traffic;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.Ipv4Address;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Checks the capacity for flows to virtual IPs, and which client uses it up. A client that has as
 * many flows as are left for all others gets no new connection.
 */
public record FlowCheck(
    ClusterState state, Dataplane dataplane, Supplier<Map<String, Long>> counters)
    implements Check {
  private static final int CLOSE_PERCENT = 80;

  /** A client with less than a hundredth of the table is not what fills it. */
  private static final int MANY_PART = 100;

  private static final String FIX =
      "list the flows with `meshctl flows`; have the clients keep fewer connections open,"
          + " or spread them over more nodes";

  /** An address of this node's tasks or endpoints, on its network. */
  record Client(int vni, Ipv4Address ip) {}

  @Override
  public void run(Notes notes) {
    Map<String, Long> counted = counters.get();
    long active = counted.getOrDefault("flows.active", 0L);
    long room = counted.getOrDefault("flows.room", 0L);
    Map<Client, Long> clients = new HashMap<>();
    if (2 * active >= room) { // else no client can have as many flows as are left
      dataplane.flows(flow -> clients.merge(new Client(flow.vni(), flow.sender()), 1L, Long::sum));
    }
    Map<String, Long> named = new HashMap<>();
    clients.forEach((client, flows) -> named.put(clientName(client), flows));
    judge(active, room, counted.getOrDefault("dropped.client_share", 0L), named, notes);
  }

  private String clientName(Client client) {
    return client.ip()
        + state.networks().values().stream()
            .filter(network -> network.vni() == client.vni())
            .map(NetworkRecord::name)
            .findFirst()
            .map(name -> " on " + name)
            .orElse("");
  }

  /**
   * @param refused connections since meshd started, of clients that had used up their share
   * @param clients number of flows by client; may be empty while the table is less than half full
   */
  static void judge(long active, long room, long refused, Map<String, Long> clients, Notes notes) {
    clients.forEach(
        (client, flows) -> {
          if (flows >= Math.max(room / MANY_PART, room - active)) {
            notes.warning(
                FindingCode.FLOW_LIMIT,
                ("%s uses %d of %d flows to virtual IPs and has reached its share of the"
                        + " flow table: its new connections are dropped")
                    .formatted(client, flows, room),
                FIX);
          }
        });
    if (notes.isEmpty() && active * 100 > room * CLOSE_PERCENT) {
      notes.warning(
          FindingCode.FLOW_LIMIT,
          "%d of %d flows to virtual IPs are in use".formatted(active, room),
          FIX);
    } else if (notes.isEmpty() && refused > 0) {
      notes.note(
          FindingCode.FLOW_LIMIT,
          ("dropped.client_share has reached %d since meshd started: a client used up its"
                  + " share of the flow table for virtual IPs, which has free capacity now")
              .formatted(refused),
          null);
    } else if (notes.isEmpty()) {
      notes.ok("%d of %d flows to virtual IPs are in use".formatted(active, room));
    }
  }
}
