package io.meshd.daemon.observe.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.cli.Meshctl;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.StringEntry;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Gives meshctl every command that a fix can contain. They come from the strings of the compiled
 * classes, so a finding that no test provokes is covered too. {@code VerdictTest} runs some.
 */
class PrintedCommandsTest {
  private static final Path CLASSES = Path.of("target/classes/io/meshd/daemon");

  /** The checks, and the parts that supply fixes to them. */
  private static final Pattern SOURCES =
      Pattern.compile(
          "(observe/(doctor/(?!DoctorRoutes)|findings|service|access)|state/volume/WaitingSlot|state/format/StateLimit|cluster/history|host/firewall|network/floating|node/AddressWait).*[.]class");

  private static final Pattern COMMAND = Pattern.compile("[`\"]meshctl ([^`\"]*)([`\"]|$)");

  /** The compiler marks the arguments of a concatenation with character 1. */
  private static final Pattern VALUE = Pattern.compile("%([0-9][$])?[sd]|\\x01");

  private static final Map<String, String> PLACEHOLDERS =
      Map.of("SIZE", "1g", "OPTIONS", "--force", "POLICY", "deny");

  @TempDir Path directory;

  @Test
  void meshctlAcceptsEveryPrintedCommand() throws IOException {
    Set<String> commands = new TreeSet<>();
    try (Stream<Path> files = Files.walk(CLASSES)) {
      for (Path file : files.toList()) {
        if (SOURCES.matcher(CLASSES.relativize(file).toString()).matches()) {
          for (var entry : ClassFile.of().parse(file).constantPool()) {
            if (entry instanceof StringEntry text) {
              COMMAND
                  .matcher(text.stringValue())
                  .results()
                  .forEach(one -> commands.add(one.group(1)));
            }
          }
        }
      }
    }
    assertTrue(commands.size() > 30, commands.toString());
    assertEquals(List.of(), commands.stream().flatMap(this::refusal).toList());
  }

  @Test
  void incompleteOrUnknownCommandIsNoticed() {
    for (String command : List.of("node rm", "node rm --now %s", "nodes rm %s")) {
      assertEquals(1, refusal(command).count(), command);
    }
  }

  /**
   * A command is accepted if it gets as far as the daemon's socket, which does not exist, or looks
   * for Compose.
   */
  private Stream<String> refusal(String command) {
    String socket = directory.resolve("no-daemon").toString();
    List<String> words =
        Stream.of(VALUE.matcher(command).replaceAll("1").strip().split(" +", -1))
            .map(word -> PLACEHOLDERS.getOrDefault(word, word))
            .toList();
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    var _ =
        new Meshctl(InputStream.nullInputStream(), out, out, false, "unix://" + socket).run(words);
    String said = bytes.toString(StandardCharsets.UTF_8);
    return said.contains(socket) || said.contains("`docker compose`")
        ? Stream.empty()
        : Stream.of("\n" + words + ": " + said.lines().findFirst().orElse(""));
  }
}
