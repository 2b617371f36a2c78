package io.meshd.daemon.cluster.control;

import io.meshd.api.Networks;
import io.meshd.daemon.cluster.watch.StateCache;
import io.meshd.daemon.cluster.watch.StateFiles;
import io.meshd.daemon.cluster.watch.StateWatch;
import io.meshd.daemon.host.disk.DataKeys;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.format.Command;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Base of tests with a manager on loopback and clients of nodes, all closed after the test. */
@Timeout(300)
abstract class ManagerAndNodes {
  static final Duration LIMIT = PatientClients.LIMIT;
  @TempDir Path folder;
  TestManager manager;
  final DataKeys diskKeys = DataKeys.drawn();
  private final List<AutoCloseable> closing = new ArrayList<>();

  @SuppressWarnings("NullAway.Init") // set before each test
  ManagerAndNodes() {}

  @BeforeEach
  void start() throws Exception {
    manager = TestManager.create(folder.resolve("manager"));
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable each : closing.reversed()) {
      each.close();
    }
    manager.close();
  }

  <T extends AutoCloseable> T closing(T part) {
    closing.add(part);
    return part;
  }

  void restartManager() throws Exception {
    manager.close();
    manager = TestManager.reopen(folder.resolve("manager"));
  }

  ClusterClient client(NodeIdentity node) {
    return closing(PatientClients.ofManagers(new NodeCredentials(node)));
  }

  RemoteReports reports(NodeIdentity node) {
    return PatientClients.reports(managers(), client(node));
  }

  ManagerAddresses managers() {
    return new ManagerAddresses(List.of(manager.identity.controlAddress()), list -> {});
  }

  StateCache cache(String name, NodeIdentity node) {
    return new StateCache(files(name), diskKeys, node.nodeId());
  }

  StateFiles files(String name) {
    Path place = folder.resolve(name);
    return new StateFiles(place, place.resolve("run"));
  }

  StateWatch watch(NodeIdentity node, String cache) {
    return closing(new StateWatch(managers(), client(node), cache(cache, node)));
  }

  static String addNetwork(TestManager manager, String name) {
    return manager
        .must(
            new Command.CreateNetwork(
                "2026-01-01T00:00:00Z",
                name + "x".repeat(25 - name.length()),
                new Networks.CreateRequest(
                    name, "overlay", null, null, null, null, null, null, null, null, null, null,
                    null, null)))
        .id();
  }

  HttpResponse<InputStream> call(ClusterClient client, String method, String target)
      throws Exception {
    return call(client, manager.identity.controlAddress(), method, target, Map.of(), new byte[0]);
  }

  static HttpResponse<InputStream> call(
      ClusterClient client,
      String address,
      String method,
      String target,
      Map<String, String> headers,
      byte[] body)
      throws Exception {
    return client.send(address, method, target, headers, body, LIMIT);
  }

  NodeState statusOf(String nodeId) {
    NodeRecord node = manager.state().nodes().get(nodeId);
    return node == null ? NodeState.UNKNOWN : node.status();
  }

  boolean isLost(String nodeId) {
    NodeRecord node = manager.state().nodes().get(nodeId);
    return node != null && node.lost();
  }

  static boolean hasNetwork(ClusterState state, String name) {
    return state.networks().values().stream().anyMatch(network -> network.name().equals(name));
  }
}
