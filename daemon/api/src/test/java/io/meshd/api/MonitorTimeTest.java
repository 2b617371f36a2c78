package io.meshd.api;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MonitorTimeTest {
  @ParameterizedTest
  @CsvSource({
    "null,        Endpoint,     5,  5",
    "0,           Endpoint,     5,  5",
    "1000000000,  Endpoint,     1,  5",
    "20000000000, Endpoint,     20, 20",
    "20000000000, PreviousSpec, 20, 5",
    "20000000000, JobStatus,    20, 5"
  })
  void deployUsesALongerTimeOfTheSpecOnlyForANewService(
      String nanos, String field, long ofSpec, long ofDeploy) throws IOException {
    Services.Service service =
        Json.MAPPER.readValue(
            "{\"Spec\": {\"UpdateConfig\": {\"Monitor\": %s}}, \"%s\": {}}".formatted(nanos, field),
            Services.Service.class);
    assertEquals(ofSpec, MonitorTime.of(service.spec().updateConfig()).toSeconds());
    assertEquals(ofDeploy, MonitorTime.ofDeploy(service).toSeconds());
  }
}
