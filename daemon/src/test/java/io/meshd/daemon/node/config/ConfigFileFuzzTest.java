package io.meshd.daemon.node.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The encoding, syntax and values of meshd.yaml. */
class ConfigFileFuzzTest {
  static Stream<byte[]> seeds() {
    return Stream.concat(
        Stream.of(
                "---\n# A comment.\ndata-dir: /d\nrun-dir: \"/r\"\t# more\nsocket: >-\n  /s\n",
                "listen-addr: '[::1]:1234'\ngossip-port: 7956\ndata-loops: 3\nlog-level: debug\n",
                "{\"hostname\": \"n1\", \"metrics-addr\": \"127.0.0.1:9323\"}")
            .flatMap(
                text -> Stream.of(text.getBytes(UTF_8), text.getBytes(StandardCharsets.UTF_16))),
        Arrays.stream(ConfigKey.values())
            .map(key -> (key.key() + (key.isList() ? ": [/a, b]" : ": 1")).getBytes(UTF_8)));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readsOrRefuses(byte[] input, @TempDir Path directory) throws IOException {
    Path file = Files.write(directory.resolve("meshd.yaml"), input);
    try {
      var _ = new ConfigReader(file, "machine", 2, 1 << 20).read();
    } catch (StartupException refused) {
      assertNotNull(refused.getMessage());
    }
  }
}
