package io.meshd.daemon.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.HostPermissions;
import io.meshd.api.tls.TlsFiles;
import io.meshd.daemon.node.config.MeshdConfig.FlowCache;
import io.meshd.daemon.node.config.MeshdConfig.LogLevel;
import io.meshd.daemon.node.config.MeshdConfig.TaskSocket;
import io.meshd.daemon.node.config.MeshdConfig.UdpOffload;
import io.meshd.daemon.tasks.container.ImageCleanup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads flags and meshd.yaml into settings. */
class ConfigReaderTest {
  @TempDir Path folder;

  @Test
  void defaultsAreAsDocumented() throws Exception {
    assertEquals(
        new MeshdConfig(
            Path.of("/var/lib/meshd"),
            Path.of("/run/meshd"),
            Path.of("/run/meshd/meshd.sock"),
            new InetSocketAddress(InetAddress.ofLiteral("0.0.0.0"), 2377),
            7946,
            2,
            2,
            LogLevel.INFO,
            null,
            null,
            null,
            null,
            null,
            new TlsFiles(
                Path.of("/etc/meshd/tls/ca.pem"),
                Path.of("/etc/meshd/tls/server-cert.pem"),
                Path.of("/etc/meshd/tls/server-key.pem")),
            Path.of("/var/run/docker.sock"),
            Path.of("/run/docker/plugins/meshd.sock"),
            TaskSocket.SWARM,
            null,
            UdpOffload.AUTO,
            false,
            new ImageCleanup.Settings(85, Duration.ofHours(1)),
            true,
            HostPermissions.NONE),
        read());
    assertEquals(4, new ConfigReader(file(), "m", 16, 1 << 20).read().dataLoops());
  }

  @Test
  void readsEveryKeyFromFile() throws Exception {
    write(
        """
        # A comment.
        data-dir: /d
        run-dir: "/r"
        socket: /s
        listen-addr: "[::1]:1234"
        gossip-port: 7956
        data-loops: 3
        ingress-loops: 5
        log-level: debug
        hostname: 7
        health-addr: 10.0.0.5:30001
        metrics-addr: 127.0.0.1:9323
        page-addr: 127.0.0.1:7980
        api-addr: 10.0.0.5:2376
        tlscacert: /ca
        tlscert: /cert
        tlskey: /key
        docker-socket: /e
        plugin-socket: /p
        task-socket: engine
        flow-cache: kernel
        udp-offload: off
        ip-forward-no-drop: true
        image-cleanup: 70%
        image-min-age: 1h30m
        limit-container-logs: false
        allow-devices: /dev/dri, nvidia.com/gpu=*
        allow-privileged: true
        """);
    assertEquals(
        new MeshdConfig(
            Path.of("/d"),
            Path.of("/r"),
            Path.of("/s"),
            new InetSocketAddress(InetAddress.ofLiteral("::1"), 1234),
            7956,
            3,
            5,
            LogLevel.DEBUG,
            "7",
            new InetSocketAddress(InetAddress.ofLiteral("10.0.0.5"), 30001),
            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 9323),
            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 7980),
            new InetSocketAddress(InetAddress.ofLiteral("10.0.0.5"), 2376),
            new TlsFiles(Path.of("/ca"), Path.of("/cert"), Path.of("/key")),
            Path.of("/e"),
            Path.of("/p"),
            TaskSocket.ENGINE,
            FlowCache.KERNEL,
            UdpOffload.OFF,
            true,
            new ImageCleanup.Settings(70, Duration.ofMinutes(90)),
            false,
            new HostPermissions(List.of("/dev/dri", "nvidia.com/gpu=*"), true)),
        read());
  }

  @Test
  void allowedDevicesMayBeAYamlList() throws Exception {
    for (String list :
        List.of(
            " [/dev/dri, \"/dev/tty*\"]",
            " [\n  /dev/dri,\n  /dev/tty*\n]",
            "\n  - /dev/dri # GPU\n  - /dev/tty*",
            "\n- /dev/dri\n- /dev/tty*")) {
      write("allow-devices:" + list + "\nhostname: n1\n");
      assertEquals(List.of("/dev/dri", "/dev/tty*"), read().hostPermissions().devices(), list);
    }
    write("allow-devices: []");
    assertEquals(HostPermissions.NONE, read().hostPermissions());
    for (String wrong : List.of("true", "/", "/dev/../etc", "/dev/sda:r", "[[/dev/dri]]")) {
      write("allow-devices: " + wrong);
      assertTrue(failure().contains("allow-devices must be a "), wrong);
    }
  }

  @Test
  void flagsOverrideFile() throws Exception {
    write("run-dir: /file\ndata-loops: 3\n");
    MeshdConfig config = read("--run-dir", "/flag", "--hostname=n1");
    assertEquals(Path.of("/flag/meshd.sock"), config.socket());
    assertEquals(3, config.dataLoops());
    assertEquals("n1", config.hostname());
  }

  @Test
  void linksInPathsAreResolved() throws Exception {
    Path real = Files.createDirectory(folder.resolve("r")).toRealPath();
    Path link = Files.createSymbolicLink(folder.resolve("link"), real);
    List<String> warnings = new ArrayList<>();
    MeshdConfig config =
        new ConfigReader(file(), "machine", 2, 1 << 20)
            .read(
                warnings::add,
                "--run-dir=" + link + "/new",
                "--data-dir=" + real + "/new",
                "--plugin-socket=" + link + "/p.sock");
    assertEquals(
        List.of(real.resolve("new"), real.resolve("new/meshd.sock"), real.resolve("p.sock")),
        List.of(config.runDir(), config.socket(), config.pluginSocket()));
    assertTrue(warnings.toString().contains("are the same directory"), warnings.toString());
  }

  @Test
  void socketThatIsShortEnoughOnlyByALinkKeepsIt() throws Exception {
    Path real = Files.createDirectory(folder.resolve("r".repeat(100)));
    Path link = Files.createSymbolicLink(folder.resolve("link"), real);
    assertEquals(link.resolve("meshd.sock"), read("--run-dir=" + link).socket());
  }

  @Test
  void readsFileGivenByFlag() throws Exception {
    Path other = Files.writeString(folder.resolve("other.yaml"), "hostname: other");
    write("hostname: usual");
    assertEquals("other", read("--config", other.toString()).hostname());
    assertEquals(
        folder + "/none.yaml cannot be read: no such file",
        failure("--config", folder + "/none.yaml"));
  }

  @Test
  void emptyFileLeavesDefaults() throws Exception {
    for (String text : new String[] {"", "# nothing\n", "---\n", "{}"}) {
      write(text);
      assertNull(read().hostname());
    }
  }

  @Test
  void errorNamesUnknownKeyAndLine() throws Exception {
    write("hostname: n1\n\ndata-dirr: /x\n");
    assertEquals(
        file()
            + " line 3: unknown key data-dirr (allowed are data-dir, run-dir, socket, listen-addr,"
            + " gossip-port, data-loops, ingress-loops, log-level, hostname, health-addr,"
            + " metrics-addr, page-addr, api-addr, tlscacert, tlscert, tlskey, docker-socket,"
            + " plugin-socket, task-socket, flow-cache,"
            + " udp-offload, ip-forward-no-drop, image-cleanup, image-min-age, limit-container-logs, allow-devices, allow-privileged)",
        failure());
  }

  @Test
  void errorsSayWhichValuesAreAllowed() throws Exception {
    assertWrong("data-dir: x", "data-dir must be an absolute path, not \"x\"");
    assertWrong("data-dir: [a, b]", "data-dir must be a single value, not a list, map or alias");
    assertWrong("data-dir:", "data-dir has no value; delete this line to use the default");
    assertWrong("gossip-port: 0", "gossip-port must be a port from 1 to 65535, not \"0\"");
    assertWrong("data-loops: many", "data-loops must be a whole number from 1 to 64, not \"many\"");
    assertWrong("data-loops: 0", "data-loops must be a whole number from 1 to 64, not \"0\"");
    assertWrong(
        "ingress-loops: 65", "ingress-loops must be a whole number from 1 to 64, not \"65\"");
    assertWrong("ip-forward-no-drop: 1", "ip-forward-no-drop must be true or false, not \"1\"");
    assertWrong("task-socket: no", "task-socket must be swarm or engine, not \"no\"");
    assertWrong("udp-offload: on", "udp-offload must be auto or off, not \"on\"");
    assertWrong("flow-cache: on", "flow-cache must be off or kernel, not \"on\"");
    assertWrong(
        "log-level: loud", "log-level must be error, warn, info, debug or trace, not \"loud\"");
    for (String address : new String[] {"2377", "host:1", "::1:80", "1.2.3.4:0", "1.2.3.4:x"}) {
      assertWrong(
          "listen-addr: \"" + address + "\"",
          "listen-addr must be an address and a port, such as 10.0.0.5:2377 or [::]:2377, not \""
              + address
              + "\"");
    }
    assertWrong(
        "hostname: a b",
        "hostname must be a host name of at most 63 letters, digits, '.', '_' and '-', not \"a"
            + " b\"");
    assertEquals(
        "--data-loops must be a whole number from 1 to 64, not \"x\"",
        failure("--data-loops=x", "--config=" + Files.writeString(folder.resolve("e"), "")));
  }

  @Test
  void lowersLoopsToWhatMemoryAndDescriptorsAllow() throws Exception {
    write("data-loops: 64\n");
    assertEquals(24, read().ingressLoops());
    assertEquals(
        "warning: %s line 1: data-loops is lowered from 64 to 24: the buffers of more threads would"
                .formatted(file())
            + " not fit into meshd's direct memory",
        check().lines().findFirst().orElseThrow());
    assertEquals(8, new ConfigReader(file(), "m", 2, 1024).read().dataLoops());
  }

  @Test
  void refusesPathsWithWhichMeshdCannotStartAndWarnsOfOthers() throws Exception {
    String tooLong = "/" + "x".repeat(106);
    assertTrue(failure("--socket", tooLong).startsWith("socket must be a path of at most 106"));
    assertTrue(failure("--run-dir", tooLong).startsWith("socket must be a path of at most 106"));
    assertTrue(failure("--plugin-socket", "/").contains("must be paths of files"));
    assertTrue(failure("--socket=/s", "--plugin-socket=/s").contains("must be different"));
    write("data-dir: /" + "x".repeat(256));
    assertTrue(refused().startsWith("data-dir must have names of at most 255 bytes"));
    for (String key : List.of("run-dir", "docker-socket", "plugin-socket")) {
      write("socket: /s\n" + key + ": " + tooLong);
      assertTrue(check().startsWith("warning: " + key + " is longer than"), check());
    }
    write("data-dir: /same\nrun-dir: /same/\n");
    assertTrue(check().startsWith("warning: data-dir and run-dir are the same"), check());
  }

  @Test
  void acceptsLogLevelInCapitals() throws Exception {
    write("log-level: DEBUG\n");
    assertEquals(LogLevel.DEBUG, read().logLevel());
  }

  @Test
  void errorNamesWrongFlag() {
    assertEquals("unknown flag --port; see meshd --help", failure("--port", "1"));
    assertEquals("unexpected argument run; see meshd --help", failure("run"));
    assertTrue(failure("--data-dir").startsWith("Missing required parameter for option"));
  }

  @Test
  void machineHostnameWithControlCharactersIsEscapedWithWarning() throws Exception {
    List<String> warnings = new ArrayList<>();
    MeshdConfig config = new ConfigReader(file(), "a\u001b b", 2, 1 << 20).read(warnings::add);
    assertNull(config.hostname());
    assertEquals(
        List.of(
            "the machine's hostname has control characters, so this node's name is a\\u001b b: set"
                + " hostname"),
        warnings);
  }

  @Test
  void refusesNestedYaml() throws Exception {
    Files.writeString(file(), "allow-devices: " + "[".repeat(5000) + "]".repeat(5000) + "\n");
    String message = String.valueOf(assertThrows(StartupException.class, this::read).getMessage());
    assertTrue(message.endsWith("must be a single value, not a list, map or alias"), message);
  }

  @Test
  void helpListsEveryFlag() throws Exception {
    ConfigReader reader = new ConfigReader();
    String help = reader.answer("--help").orElseThrow();
    for (ConfigKey key : ConfigKey.values()) {
      assertTrue(help.contains(key.flag()), help);
    }
    assertTrue(reader.answer("--version").orElseThrow().matches("meshd version \\d+\\..*\n"));
    assertTrue(reader.answer("--hostname", "n1").isEmpty());
  }

  @Test
  void onlyCheckReadsTlsFiles() throws Exception {
    write("tlscacert: " + folder + "/none\n");
    List<String> warnings = new ArrayList<>();
    ConfigReader reader = new ConfigReader(file(), "m", 2, 1 << 20);
    reader.read(warnings::add);
    reader.read(warnings::add, "--api-addr", "127.0.0.1:2376");
    assertEquals(
        List.of("tlscacert, tlscert and tlskey have no effect without api-addr"), warnings);
    assertEquals(
        "api-addr needs tlscacert, tlscert and tlskey: %s/none cannot be read: no such file"
            .formatted(folder),
        assertThrows(
                StartupException.class,
                () -> reader.answer("--check", "--api-addr", "127.0.0.1:2376"))
            .getMessage());
  }

  @Test
  void checkReportsWhetherConfigurationIsValid() throws Exception {
    assertEquals(
        "the configuration is valid: " + file() + " does not exist, using the defaults\n", check());
    write("data-dir: " + folder + "/none\npage-addr: 127.0.0.1:7980\n");
    assertEquals("the configuration is valid: " + file() + "\n", check());
    assertFalse(Files.exists(folder.resolve("none")), "it changes nothing");
    write("data-dri: /x\n");
    assertTrue(refused().startsWith(file() + " line 1: unknown key data-dri"), refused());
  }

  @Test
  void checkFindsInvalidDirectoryAndAddress() throws Exception {
    write("data-dir: " + file() + "\n");
    assertEquals("data-dir must be a directory, but " + file() + " is not", refused());
    write("metrics-addr: 192.0.2.77:9323\n");
    assertTrue(
        refused().startsWith("metrics-addr must be an address of this machine, not 192.0.2.77"),
        refused());
  }

  @Test
  void checkFindsPortUsedByTwoKeys() throws Exception {
    write("health-addr: 127.0.0.1:2377\n");
    assertEquals(
        "listen-addr and health-addr have the same port, 2377: choose another for one of them",
        refused());
    write("listen-addr: 127.0.0.2:2377\nhealth-addr: 127.0.0.1:2377\n");
    assertEquals("the configuration is valid: " + file() + "\n", check());
  }

  @Test
  void checkNamesProgramThatHasPort() throws Exception {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      write("metrics-addr: 127.0.0.1:" + other.getLocalPort() + "\n");
      assertEquals(
          "metrics-addr needs another port: java (PID %d) is listening on %d"
              .formatted(ProcessHandle.current().pid(), other.getLocalPort()),
          refused());
    }
  }

  private String check() throws StartupException {
    return new ConfigReader(file(), "machine", 2, 1 << 20).answer("--check").orElseThrow();
  }

  private String refused() {
    return String.valueOf(assertThrows(StartupException.class, this::check).getMessage());
  }

  private void assertWrong(String line, String message) throws Exception {
    write(line + "\n");
    assertEquals(file() + " line 1: " + message, failure());
  }

  private MeshdConfig read(String... flags) throws StartupException {
    return new ConfigReader(file(), "machine", 2, 1 << 20).read(flags);
  }

  private String failure(String... flags) {
    return String.valueOf(assertThrows(StartupException.class, () -> read(flags)).getMessage());
  }

  private Path file() {
    return folder.resolve("meshd.yaml");
  }

  private void write(String text) throws Exception {
    Files.writeString(file(), text);
  }
}
