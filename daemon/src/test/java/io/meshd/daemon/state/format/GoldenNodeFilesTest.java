package io.meshd.daemon.state.format;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.daemon.state.Filled;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Reads the JSON records that a daemon leaves to the next one on its node. The releases wrote these
 * files from {@link Filled} records, so every field has a value. A release has only the files that
 * differ from those before it. They never change.
 */
class GoldenNodeFilesTest {
  private static final Path FILES = Path.of("src/test/resources/released");

  @ParameterizedTest
  @CsvSource({
    "records-0.3/allow-lists.json, host.firewall.AllowListFilter$Lists",
    "records-0.3/bridge-addresses.json, tasks.process.BridgeAddresses$Next",
    "records-0.3/bridges.json, host.link.NodeBridges$Subnets",
    "records-0.3/docker-networks.json, tasks.plugin.Bindings$Stored",
    "records-0.3/docker-plugin.json, tasks.plugin.ManagedPlugin$Stored",
    "records-0.3/endpoint.json, tasks.reconcile.EndpointTaps$Placed",
    "records-0.3/handover-1.json, network.ingress.Handover",
    "records-0.3/identity.json, security.IdentityStore$Document",
    "records-0.3/task.json, tasks.runtime.StoredTask",
    "records-0.4/task.json, tasks.runtime.StoredTask",
    "records-0.4/view-notes.json, network.forwarding.StoredView$Notes",
    "records-0.5/state.left, cluster.history.HistoryChoice$Left",
    "records-0.5/task.json, tasks.runtime.StoredTask",
    "records-0.5/view-notes.json, network.forwarding.StoredView$Notes",
    "records-0.6/handover-1.json, network.ingress.Handover",
    "records-0.7/task.json, tasks.runtime.StoredTask",
    "records-0.8/task.json, tasks.runtime.StoredTask",
    "records-0.9/handover-1.json, network.ingress.Handover",
    "records-0.9/task.json, tasks.runtime.StoredTask",
    "records-0.9/used-sources, tasks.container.UsedSources$Stored",
  })
  void readsEveryField(String file, String type) throws Exception {
    byte[] released = Files.readAllBytes(FILES.resolve(file));
    Object read = Json.MAPPER.readValue(released, Class.forName("io.meshd.daemon." + type));
    JsonNode writtenAgain = Json.MAPPER.readTree(Json.bytes(read));
    GoldenFormatTest.assertContains(Json.MAPPER.readTree(released), writtenAgain, file);
  }
}
