package io.meshd.daemon.node.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads meshd.yaml in the forms that editors save and people type. */
class ConfigFileTest {
  private static final String MARK = "\uFEFF";

  @TempDir Path folder;

  static Stream<Arguments> encodings() {
    return Stream.of(
        Arguments.of("", UTF_8),
        Arguments.of(MARK, UTF_8),
        Arguments.of("", UTF_16LE),
        Arguments.of(MARK, UTF_16LE),
        Arguments.of("", UTF_16BE),
        Arguments.of(MARK, UTF_16BE));
  }

  @ParameterizedTest
  @MethodSource("encodings")
  void readsEncodingsOfEditors(String mark, Charset charset) throws Exception {
    write(mark + "# Büro\r\ndata-dir: /srv/büro\r\n", charset);
    assertEquals(Map.of("data-dir", "/srv/büro"), read());
  }

  @Test
  void keepsBlanksInQuotes() throws Exception {
    write("data-dir: \"/a\t b  # c: d\"\t# e\n", UTF_8);
    assertEquals(Map.of("data-dir", "/a\t b  # c: d"), read());
  }

  @Test
  void errorNamesLineInOtherEncoding() throws Exception {
    write("hostname: n1\n# Büro\n", ISO_8859_1);
    assertRefused("line 2: byte 0xFC is not UTF-8 text: save the file as UTF-8");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "data-dir: /x\nhostname: n1",
        "data-dir: /x\r\nhostname: n1\r\n",
        "data-dir: /x\rhostname: n1\r",
        " data-dir: /x\nhostname: n1\n",
        "data-dir: /x\n  hostname: n1\n",
        "\tdata-dir:\t/x\t# here\n\thostname: \"n1\"\t# name\n",
        "data-dir:/x\nhostname:n1\n",
        "data-dir : /x\nhostname: n1\n",
        "data-dir: /x # here\nhostname: n1 # name\n",
        "data-dir:\u00A0/x\n\u00A0hostname: n1\u00A0\n",
        "data-dir: /x\n\uFEFFhostname: n1\n",
        "---\ndata-dir: /x\nhostname: n1\n...\n---\n",
        "%YAML 1.1\n---\ndata-dir: /x\nhostname: n1\n",
        "data-dir:\n  /x\nhostname: >-\n  n1\n",
        "\"data-dir\": '/x'\n'hostname': n1\n",
        "{data-dir: /x, hostname: n1}\n",
        "{\n  \"data-dir\": \"/x\",\n  \"hostname\": \"n1\"\n}\n",
      })
  void readsVariantsOfYaml(String text) throws Exception {
    write(text, UTF_8);
    assertEquals(Map.of("data-dir", "/x", "hostname", "n1"), read());
  }

  static Stream<Arguments> mistakes() {
    String yaml = "line 2: invalid YAML (";
    String quote = "); enclose values with special characters in matching quotation marks";
    return Stream.of(
        Arguments.of("hostname: a\n\nhostname: b\n", "line 3: hostname is already set in line 1"),
        Arguments.of("{hostname: a,\nhostname: b}\n", "line 2: hostname is already set in line 1"),
        Arguments.of(
            "hostname: a\n---\ndata-dir: /x\n",
            "line 2: only one YAML document is allowed: delete this separator"),
        Arguments.of("data-dir: /x\nsocket /s\n", "line 2: must be KEY: VALUE, not \"socket /s\""),
        Arguments.of(
            "data-dir: /x\n  socket /s\n", "line 2: must be KEY: VALUE, not \"socket /s\""),
        Arguments.of("data-dir: /x\nsocket=/s\n", "line 2: must be KEY: VALUE, not \"socket=/s\""),
        Arguments.of("- hostname: a\n", "line 1: must be KEY: VALUE, not \"- hostname: a\""),
        Arguments.of("```yaml\nhostname: a\n```\n", "line 1: must be KEY: VALUE, not \"```yaml\""),
        Arguments.of(
            "\n" + "x".repeat(100),
            "line 2: must be KEY: VALUE, not \"" + "x".repeat(60) + "...\""),
        Arguments.of(
            "hostname:\ndata-dir: /x\n",
            "line 1: hostname has no value; delete this line to use the default"),
        Arguments.of(
            "hostname: null\n",
            "line 1: hostname has no value; delete this line to use the default"),
        Arguments.of(
            "hostname: &a n1\nsocket: *a\n",
            "line 2: socket must be a single value, not a list, map or alias"),
        Arguments.of(
            "data-dir: /x\nhostname: [a, b]\n",
            "line 2: hostname must be a single value, not a list, map or alias"),
        Arguments.of(
            "data-dir: /x\nhostname: \"n1\nsocket: /s\n",
            yaml + "while scanning a quoted scalar, found unexpected end of stream" + quote),
        Arguments.of(
            "data-dir: /x\nhostname: a: b\n", yaml + "mapping values are not allowed here" + quote),
        Arguments.of(
            "data-dir: /x\nhostname: a\0b\n", yaml + "special characters are not allowed" + quote));
  }

  @ParameterizedTest
  @MethodSource("mistakes")
  void errorNamesLineAndCause(String text, String message) throws Exception {
    write(text, UTF_8);
    assertRefused(message);
  }

  private Map<String, String> read() throws StartupException {
    return ConfigFile.read(file()).entrySet().stream()
        .collect(Collectors.toMap(each -> each.getKey().key(), each -> each.getValue().text()));
  }

  private void assertRefused(String message) {
    assertEquals(
        file() + " " + message, assertThrows(StartupException.class, this::read).getMessage());
  }

  private Path file() {
    return folder.resolve("meshd.yaml");
  }

  private void write(String text, Charset charset) throws Exception {
    Files.write(file(), text.getBytes(charset));
  }
}
