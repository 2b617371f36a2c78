package io.meshd.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.cli.CommandModel;
import io.meshd.cli.Meshctl;
import io.meshd.daemon.node.config.ConfigReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Tests the installed manuals, shell completion and configuration file. */
class DocumentsTest {
  private static final Path CONFIGURATION = Path.of("meshd.yaml");

  @TempDir Path share;

  @BeforeEach
  void write() throws IOException {
    new Documents(share, LocalDate.EPOCH).write(Files.readString(CONFIGURATION));
  }

  @Test
  void configurationFileListsEveryKeyAndIsValidWithAllSet() throws Exception {
    String text = Files.readString(CONFIGURATION);
    assertEquals(new ConfigReader().read("--config=/dev/null"), read(text));
    Set<String> flags = new TreeSet<>();
    new ConfigReader().spec().options().forEach(option -> flags.add(option.longestName()));
    flags.removeAll(Set.of("--config", "--check", "--stop-tasks", "--help", "--version"));
    String set = text.replaceAll("(?m)^#(?=[a-z])", "");
    assertEquals(
        flags,
        set.lines()
            .filter(line -> line.matches("[a-z].*"))
            .map(line -> "--" + line.split(":", 2)[0])
            .collect(Collectors.toCollection(TreeSet::new)));
    read(set);
  }

  private Object read(String text) throws Exception {
    Path file = Files.writeString(share.resolve("meshd.yaml"), text);
    return new ConfigReader().read("--config=" + file);
  }

  @Test
  void everyCommandHasManualWithItsOptions() throws IOException {
    check(CommandModel.root(), "");
    String page = Files.readString(share.resolve("man/man1/meshctl-service-create.1"));
    assertTrue(page.contains("\\-p, \\-\\-publish\\fR"), page);
    assertTrue(Files.readString(share.resolve("man/man8/meshd.8")).contains("\\-\\-data\\-dir"));
  }

  private void check(CommandSpec spec, String above) throws IOException {
    String command = above + spec.name();
    String name = command.replace(' ', '-');
    String page = Files.readString(share.resolve("man/man1/" + name + ".1")).replace("\\-", "-");
    if (spec.subcommands().isEmpty()) {
      help(command.split(" ", -1))
          .forEach(line -> assertTrue(page.contains(line), name + ": " + line));
    }
    for (CommandLine below : spec.subcommands().values()) {
      check(below.getCommandSpec(), command + " ");
    }
  }

  /** The text of {@code --help} for a command, without its options. */
  private static List<String> help(String... words) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    PrintStream print = new PrintStream(out, true, StandardCharsets.UTF_8);
    List<String> line = new ArrayList<>(List.of(words).subList(1, words.length));
    line.add("--help");
    new Meshctl(InputStream.nullInputStream(), print, print, false, null).run(line);
    return out.toString(StandardCharsets.UTF_8)
        .replaceFirst("^Usage: +", "")
        .replaceFirst("(?s)\nOptions:.*", "")
        .lines()
        .toList();
  }

  @Test
  void bashCompletesCommandsAndOptions() throws Exception {
    assertEquals(Set.of("service"), bash("meshctl", "ser"));
    assertTrue(bash("meshctl", "node", "").containsAll(Set.of("ls", "promote", "rm")));
    assertEquals(Set.of("--driver"), bash("meshctl", "network", "create", "--dr"));
    assertEquals(Set.of("ls", "logs"), bash("meshctl", "--host", "unix:///x", "service", "l"));
  }

  /** Here {@code meshctl} is a shell function that prints which list it was asked for. */
  @Test
  void bashCompletesNamesFromCluster() throws Exception {
    assertEquals(Set.of("service-ls"), bash("meshctl", "service", "rm", ""));
    assertEquals(Set.of("service-ls"), bash("meshctl", "service", "rm", "-x", "web", "serv"));
    assertEquals(Set.of("node-ls-ssh://b-1"), bash("meshctl", "-H", "'ssh://b'", "node", "rm", ""));
    assertEquals(Set.of("node-ls"), bash("meshctl", "node", "inspect", "no"));
    assertEquals(Set.of("network-ls"), bash("meshctl", "network", "inspect", ""));
    assertEquals(Set.of("ps---format"), bash("meshctl", "exec", "-u", "root", ""));
    assertEquals(Set.of("worker"), bash("meshctl", "swarm", "join-token", "w"));
    assertEquals(Set.of("network-ls"), bash("meshctl", "service", "create", "--network", ""));
    assertEquals(Set.of("network-ls"), bash("meshctl", "service", "create", "--network", "="));
    assertEquals(
        Set.of("network-ls"), bash("meshctl", "service", "update", "--network-add", "=", "net"));
    assertEquals(Set.of("service-ls"), bash("meshctl", "service", "publish", "8", ":", "8", ""));
    assertEquals(Set.of(""), bash("meshctl", "service", "scale", "web", "="));
    assertEquals(Set.of("service-ls"), bash("meshctl", "service", "scale", "web", "=", "2", ""));
  }

  @Test
  void bashCompletesPathsOnlyForFileArguments() throws Exception {
    assertEquals(Set.of("meshd.yaml"), bash("meshctl", "swarm", "restore", "meshd.y"));
    assertEquals(Set.of(""), bash("meshctl", "service", "rollback", "web", "meshd.y"));
    assertEquals(Set.of(""), bash("meshctl", "service", "create", "--name", "meshd.y"));
  }

  private Set<String> bash(String... words) throws Exception {
    String script =
        """
        . "$0/bash-completion/completions/meshctl"
        compopt() { :; }
        meshctl() { echo "$1-$2${MESHD_HOST:+-$MESHD_HOST-$MESHD_COMPLETING}"; }
        unset MESHD_HOST
        COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); COMP_LINE="$*"
        _complete_meshctl
        printf '%s\\n' "${COMPREPLY[@]}"
        """;
    List<String> line = new ArrayList<>(List.of("bash", "-c", script, share.toString()));
    line.addAll(List.of(words));
    Process process =
        new ProcessBuilder(line).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    Set<String> completed = process.inputReader().lines().collect(Collectors.toSet());
    process.waitFor();
    return completed;
  }
}
