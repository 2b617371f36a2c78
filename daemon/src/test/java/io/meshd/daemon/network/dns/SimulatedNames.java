package io.meshd.daemon.network.dns;

import io.meshd.daemon.state.ClusterState;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A node's names without a server. */
public final class SimulatedNames {
  private final String nodeId;
  private final CompiledZones zones;
  private List<NetworkNames> names = List.of();

  public SimulatedNames(String nodeId) {
    this.nodeId = nodeId;
    this.zones = new CompiledZones(nodeId);
  }

  /** Compiles the names that the node serves. */
  public SimulatedNames onState(ClusterState state) {
    names = ZoneCompiler.compile(state, nodeId, zones);
    return this;
  }

  /** Lists the answers to each name, for each client of the node, as text. */
  public Map<String, String> answers(Collection<String> questions) {
    Map<String, String> answers = new TreeMap<>();
    for (NetworkNames network : names) {
      network
          .clients()
          .forEach(
              (address, client) ->
                  questions.forEach(
                      name ->
                          answers.put(
                              network.gateway() + " " + address + " " + name,
                              NameTrial.of(client, name).toString())));
    }
    return answers;
  }
}
