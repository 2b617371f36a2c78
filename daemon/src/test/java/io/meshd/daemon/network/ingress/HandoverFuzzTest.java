package io.meshd.daemon.network.ingress;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Json;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The record of open connections that a daemon leaves to the next one. */
class HandoverFuzzTest {
  static Stream<byte[]> seeds() throws IOException {
    try (InputStream released =
        HandoverFuzzTest.class.getResourceAsStream("/released/records-0.3/handover-1.json")) {
      return Stream.of(Objects.requireNonNull(released).readAllBytes());
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readsOrRefuses(byte[] input) throws IOException {
    Handover handover;
    try {
      handover = Json.MAPPER.readValue(input, Handover.class);
    } catch (IOException refused) {
      return;
    }
    assertEquals(handover, Json.MAPPER.readValue(Json.bytes(handover), Handover.class));
  }
}
