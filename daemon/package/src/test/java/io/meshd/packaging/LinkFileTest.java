package io.meshd.packaging;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** udev ignores a pattern of OriginalName that is longer than a device's name can be. */
class LinkFileTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "mesh_bridge",
        "mesh_gwbridge",
        "mesh_probe0",
        "mv0123456789yz",
        "mt0123456789abc",
        "mfcv0123456789",
        "mfct0123456789"
      })
  void deviceMatchesAPatternThatUdevAccepts(String device) throws IOException {
    assertTrue(
        Files.readAllLines(Path.of("root/usr/lib/systemd/network/00-meshd.link")).stream()
            .filter(line -> line.startsWith("OriginalName="))
            .flatMap(line -> Stream.of(line.split("[= ]", -1)).skip(1))
            .filter(pattern -> pattern.length() <= 15)
            .map(pattern -> FileSystems.getDefault().getPathMatcher("glob:" + pattern))
            .anyMatch(matcher -> matcher.matches(Path.of(device))));
  }
}
