package io.meshd.daemon.rest.service;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.meshd.api.Json;
import io.meshd.api.Services;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ContainerValuesTest {
  private static final String DIGEST =
      "0c8d01d6ab6f25c3457192ffd643f7205e66ff9f496eefaeb735003104d3c5e5";

  private static Services.TaskSpec task(String image, String more) throws JsonProcessingException {
    return Json.MAPPER.readValue(
        "{\"ContainerSpec\":{\"Image\":\"%s\"%s}}".formatted(image, more), Services.TaskSpec.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "busybox",
        "library/redis:6.0.20-alpine",
        "docker.io/library/nginx:latest@sha256:" + DIGEST,
        "Registry.example:5000/team/my__app-1.x:V1_2",
        "localhost/a/b/c",
        "[fd00::1]:5000/app",
        "sha256:" + DIGEST,
        DIGEST
      })
  void acceptsImages(String image) throws JsonProcessingException {
    Services.TaskSpec task = task(image, "");
    assertDoesNotThrow(() -> ContainerValues.check(task, null));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"BUSYBOX", "Busy:BAD/x", "a b", "a//b", "web:", "web:1:2", "-a", "web@sha256:1"})
  void refusesImagesUnlessServiceHasThem(String image) throws JsonProcessingException {
    Services.TaskSpec task = task(image, "");
    assertEquals(
        "ContainerSpec: \"" + image + "\" is not a valid repository/tag",
        assertThrows(
                IllegalArgumentException.class,
                () -> ContainerValues.check(task, task("busybox", "")))
            .getMessage());
    assertDoesNotThrow(() -> ContainerValues.check(task, task));
  }

  @ParameterizedTest
  @CsvSource({
    "cluster, meshd does not support cluster (CSI) volumes",
    "npipe, named pipes exist only on Windows"
  })
  void refusesMountsThatCannotWorkUnlessServiceHasThem(String type, String why)
      throws JsonProcessingException {
    Services.TaskSpec task =
        task("busybox", ",\"Mounts\":[{\"Type\":\"%s\",\"Target\":\"/d\"}]".formatted(type));
    assertEquals(
        "ContainerSpec: mount /d has type %s, but %s: use volume, bind or tmpfs"
            .formatted(type, why),
        assertThrows(IllegalArgumentException.class, () -> ContainerValues.check(task, null))
            .getMessage());
    assertDoesNotThrow(() -> ContainerValues.check(task, task));
  }

  @ParameterizedTest
  @CsvSource({
    "Interval,    999999, Interval in HealthConfig cannot be less than 1ms",
    "Timeout,     1,      Timeout in HealthConfig cannot be less than 1ms",
    "StartPeriod, -1,     StartPeriod in HealthConfig cannot be less than 1ms",
    "StartInterval, 5,    StartInterval in HealthConfig cannot be less than 1ms",
    "Retries,     -1,     Retries in HealthConfig cannot be negative"
  })
  void refusesHealthChecksWithoutMeaning(String field, long value, String message)
      throws JsonProcessingException {
    Services.TaskSpec task =
        task("busybox", ",\"Healthcheck\":{\"%s\":%d}".formatted(field, value));
    assertEquals(
        "ContainerSpec: " + message,
        assertThrows(IllegalArgumentException.class, () -> ContainerValues.check(task, null))
            .getMessage());
    assertDoesNotThrow(() -> ContainerValues.check(task, task));
  }
}
