package io.meshd.daemon.host.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.ipam.Cidr;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EgressSubnetsTest {
  private static final List<Cidr> OVERLAY_POOLS = blocks("10.0.0.0/8");

  private static List<Cidr> blocks(String text) {
    return Stream.of(text.split(" ", -1)).map(Cidr::parse).toList();
  }

  private static EgressSubnets engine(String bases) {
    List<Map<String, Object>> pools =
        Stream.of(bases.split(" ", -1))
            .map(base -> Map.<String, Object>of("Base", base, "Size", 24))
            .toList();
    return EgressSubnets.of(Json.MAPPER.valueToTree(Map.of("DefaultAddressPools", pools)));
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.0/8,                 10.0.1.0/24,                 10.255.255.0/24",
    "10.0.0.0/8,                 10.255.0.0/16 10.254.255.9/32, 10.254.254.0/24",
    "10.0.0.0/8 fd00::/8 198.18.0.0/15, 10.0.1.0/24,          198.19.255.0/24",
    "10.0.1.0/24,                10.0.0.0/16 172.17.0.0/16,   172.19.0.0/16"
  })
  void choosesTheSubnetThatOverlaysReachLast(String pools, String taken, String expected) {
    assertEquals(
        Cidr.parse(expected), engine(pools).choose(blocks(taken), OVERLAY_POOLS).orElseThrow());
  }

  @Test
  void defaultPoolsOfEngineAndClusterDoNotOverlap() {
    EgressSubnets defaults = EgressSubnets.of(Json.MAPPER.createObjectNode());

    assertFalse(defaults.overlap(OVERLAY_POOLS));
    assertTrue(defaults.overlap(blocks("172.28.0.0/14")));
  }

  @Test
  void subnetOfAnotherSizeOrPoolIsTheUsers() {
    assertTrue(engine("10.0.0.0/8").has(Cidr.parse("10.0.1.0/24")));
    assertFalse(engine("10.0.0.0/8").has(Cidr.parse("10.11.0.0/16")));
    assertFalse(engine("10.0.0.0/8").has(Cidr.parse("172.20.0.0/24")));
  }
}
