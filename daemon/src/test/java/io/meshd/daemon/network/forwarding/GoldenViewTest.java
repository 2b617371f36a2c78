package io.meshd.daemon.network.forwarding;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.ForwardingSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Reads the views that releases left as the only node of a throwaway swarm, with two services on
 * the network {@code net}. {@code test-cluster/lib/record-data} made the files, which never change.
 */
class GoldenViewTest {

  @ParameterizedTest
  @ValueSource(strings = {"0.4", "0.6", "0.7", "0.8", "0.9"})
  void releasedViewGivesForwardingTables(String release) throws IOException {
    Path file = Path.of("src/test/resources/released/records-" + release + "/view");
    StoredView view = StoredView.decode(Files.readAllBytes(file));
    String nodeId = view.part().nodes().keySet().iterator().next();
    ForwardingSpec.Network net =
        view.tables(nodeId).networks().stream()
            .filter(network -> network.name().equals("net"))
            .findFirst()
            .orElseThrow();

    assertEquals(2, net.ports().size());
    assertEquals(
        List.of("early", "late"),
        net.services().stream().map(ForwardingSpec.VirtualService::name).sorted().toList());
    net.services().forEach(service -> assertEquals(1, service.backends().size(), service.name()));
  }
}
