package io.meshd.daemon.state;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Reads the JSON records that a daemon leaves to the next one on its node. 0.3 (commit b5c38dbe)
 * wrote these files from {@link Filled} records, so every field has a value. They never change.
 */
class GoldenNodeFilesTest {
  private static final Path FILES = Path.of("src/test/resources/released/records-0.3");

  @ParameterizedTest
  @CsvSource({
    "allow-lists.json, host.firewall.AllowListFilter$Lists",
    "bridge-addresses.json, tasks.process.BridgeAddresses$Next",
    "bridges.json, host.link.NodeBridges$Subnets",
    "docker-networks.json, tasks.plugin.Bindings$Stored",
    "docker-plugin.json, tasks.plugin.ManagedPlugin$Stored",
    "endpoint.json, tasks.reconcile.EndpointTaps$Placed",
    "handover-1.json, network.ingress.Handover",
    "identity.json, security.IdentityStore$Document",
    "task.json, tasks.runtime.StoredTask",
  })
  void readsEveryField(String file, String type) throws Exception {
    byte[] released = Files.readAllBytes(FILES.resolve(file));
    Object read = Json.MAPPER.readValue(released, Class.forName("io.meshd.daemon." + type));
    JsonNode writtenAgain = Json.MAPPER.readTree(Json.bytes(read));
    GoldenFormatTest.assertContains(Json.MAPPER.readTree(released), writtenAgain, file);
  }
}
