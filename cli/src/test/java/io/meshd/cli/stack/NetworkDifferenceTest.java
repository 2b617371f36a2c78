package io.meshd.cli.stack;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.meshd.cli.stack.compose.NetworkDifference;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code ChangedNetworksTest} has the deploy that prints these differences. */
class NetworkDifferenceTest {
  private static JsonNode network(String yaml) throws IOException {
    return new YAMLMapper().readTree("{" + yaml + "}");
  }

  private static void assertSame(JsonNode wanted, JsonNode existing) {
    NetworkDifference difference = new NetworkDifference(wanted, existing);
    assertEquals(List.of(), difference.fixedSettings());
    assertEquals(List.of(), difference.labelProblems());
    assertEquals(List.of(), difference.warnings());
  }

  @Test
  void networkWithoutAPolicyAllows() throws IOException {
    assertSame(network("Labels: {io.meshd.default-policy: allow}"), network(""));
  }

  @Test
  void warnsOfIpv6OnlyIfTheFileLacksIt() throws IOException {
    String option = "Options: {com.docker.network.enable_ipv6: 'true'}";
    JsonNode existing =
        network(option + ", EnableIPv6: true, IPAM: {Config: [{Subnet: 'fd00::/64'}]}");
    assertSame(network(option), existing);
    assertEquals(
        List.of(
            "the existing network keeps settings that the file lacks (IPv6): declare them, or give it another name"),
        new NetworkDifference(network(""), existing).warnings());
  }
}
