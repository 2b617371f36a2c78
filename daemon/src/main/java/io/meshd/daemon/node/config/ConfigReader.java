package io.meshd.daemon.node.config;

import io.meshd.api.HostAndPort;
import io.meshd.api.HostPermissions;
import io.meshd.api.PlainText;
import io.meshd.api.Version;
import io.meshd.api.settings.GoDurations;
import io.meshd.api.tls.TlsFiles;
import io.meshd.daemon.host.linux.DescriptorLimit;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.network.peers.Peers;
import io.meshd.daemon.node.config.ConfigFile.Value;
import io.meshd.daemon.node.config.MeshdConfig.FlowCache;
import io.meshd.daemon.node.config.MeshdConfig.LogLevel;
import io.meshd.daemon.node.config.MeshdConfig.TaskSocket;
import io.meshd.daemon.node.config.MeshdConfig.UdpOffload;
import io.meshd.daemon.tasks.container.ImageCleanup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Reads the {@link MeshdConfig}: defaults, overridden by the file, overridden by the flags. */
public final class ConfigReader {
  private static final Path DEFAULT_FILE = Path.of("/etc/meshd/meshd.yaml");
  private static final Path TLS_DIR = Path.of("/etc/meshd/tls");
  private static final String CONFIG = "--config";
  private static final String CHECK = "--check";
  private static final String STOP_TASKS = "--stop-tasks";
  private static final int MAX_LOOPS = 64;
  private static final int LAST_PORT = 65_535;
  private static final int DEFAULT_LOOPS = 4;

  private final Path defaultFile;
  private final String machineName;
  private final int processors;
  private final long descriptors;

  /** Reads for this machine. */
  public ConfigReader() {
    this(
        DEFAULT_FILE,
        Sysctls.hostname(),
        Runtime.getRuntime().availableProcessors(),
        descriptors());
  }

  ConfigReader(Path defaultFile, String machineName, int processors, long descriptors) {
    this.defaultFile = defaultFile;
    this.machineName = machineName;
    this.processors = processors;
    this.descriptors = descriptors;
  }

  private static long descriptors() {
    try {
      return DescriptorLimit.ofThisProcess();
    } catch (IOException _) {
      return Long.MAX_VALUE; // doctor reports that
    }
  }

  /**
   * Returns what {@code --help}, {@code --version} or {@code --check} print; empty when meshd is to
   * start.
   *
   * @throws StartupException naming what is wrong with the flags or, with {@code --check}, with the
   *     configuration
   */
  public Optional<String> answer(String... arguments) throws StartupException {
    ParseResult flags = parse(arguments);
    if (flags.hasMatchedOption("--help")) {
      return Optional.of(new CommandLine(spec()).getUsageMessage());
    }
    if (flags.hasMatchedOption("--version")) {
      return Optional.of("meshd version " + Version.TEXT + "\n");
    }
    return flags.hasMatchedOption(CHECK) ? Optional.of(check(arguments)) : Optional.empty();
  }

  /** Whether to stop the node's tasks instead of running the daemon. */
  public boolean stopsTasks(String... arguments) throws StartupException {
    return parse(arguments).hasMatchedOption(STOP_TASKS);
  }

  private String check(String... arguments) throws StartupException {
    StringBuilder warnings = new StringBuilder();
    ConfigCheck.check(read(text -> warnings.append("warning: " + text + "\n"), arguments));
    Path file = Path.of(flags(arguments).getOrDefault(CONFIG, defaultFile.toString()));
    return warnings
        + "the configuration is valid: "
        + (Files.exists(file) ? file : file + " does not exist, using the defaults")
        + "\n";
  }

  /**
   * Reads file and flags.
   *
   * @param warnings gets a sentence for each value that is lowered, or works only in part
   * @throws StartupException naming the flag, or the file, line and key, that is wrong
   */
  public MeshdConfig read(Consumer<String> warnings, String... arguments) throws StartupException {
    Map<String, String> flags = flags(arguments);
    Map<ConfigKey, Value> values = new EnumMap<>(ConfigKey.class);
    String named = flags.get(CONFIG);
    if (named != null) {
      values.putAll(ConfigFile.read(Path.of(named)));
    } else if (Files.exists(defaultFile)) {
      values.putAll(ConfigFile.read(defaultFile));
    }
    for (ConfigKey key : ConfigKey.values()) {
      String text = flags.get(key.flag());
      if (text != null) {
        values.put(key, new Value(text, key.flag()));
      }
    }
    ConfigLimits limits = new ConfigLimits(descriptors, warnings);
    MeshdConfig config = typed(values, limits);
    if (config.hostname() == null && !PlainText.line(machineName).equals(machineName)) {
      warnings.accept(
          "the machine's hostname has control characters, so this node's name is %s: set hostname"
              .formatted(PlainText.line(machineName)));
    }
    if (config.apiAddr() == null
        && Stream.of(ConfigKey.TLSCACERT, ConfigKey.TLSCERT, ConfigKey.TLSKEY)
            .anyMatch(values::containsKey)) {
      warnings.accept("tlscacert, tlscert and tlskey have no effect without api-addr");
    }
    checkSockets(config);
    limits.checkPaths(config);
    return config;
  }

  /** Reads file and flags, and ignores warnings. */
  public MeshdConfig read(String... arguments) throws StartupException {
    return read(_ -> {}, arguments);
  }

  /** Refuses sockets with which meshd cannot start. */
  private static void checkSockets(MeshdConfig config) throws StartupException {
    if (ConfigLimits.bytes(config.socket().toString()) > ConfigLimits.SOCKET_BYTES) {
      throw new StartupException(
          "socket must be a path of at most %d bytes, not \"%s\""
              .formatted(ConfigLimits.SOCKET_BYTES, config.socket()));
    }
    if (config.socket().getParent() == null || config.pluginSocket().getParent() == null) {
      throw new StartupException("socket and plugin-socket must be paths of files, not \"/\"");
    }
    if (config.socket().equals(config.pluginSocket())) {
      throw new StartupException("socket and plugin-socket must be different paths");
    }
  }

  private Map<String, String> flags(String... arguments) throws StartupException {
    Map<String, String> flags = new HashMap<>();
    for (OptionSpec option : parse(arguments).matchedOptions()) {
      flags.put(option.longestName(), String.valueOf(option.<Object>getValue()));
    }
    return flags;
  }

  private ParseResult parse(String... arguments) throws StartupException {
    try {
      return new CommandLine(spec()).parseArgs(arguments);
    } catch (CommandLine.UnmatchedArgumentException e) {
      String first = e.getUnmatched().getFirst();
      throw new StartupException(
          (first.startsWith("-") ? "unknown flag " : "unexpected argument ")
              + first
              + "; see meshd --help");
    } catch (CommandLine.ParameterException e) {
      throw new StartupException(e.getMessage() + "; see meshd --help");
    }
  }

  /** All flags: the configuration's keys, and the flags that name the file or only print. */
  public CommandSpec spec() {
    CommandSpec spec = CommandSpec.create().name("meshd");
    spec.usageMessage().description("Run the meshd daemon on this node.");
    spec.addOption(
        option(CONFIG, "PATH", "Configuration file (default: " + defaultFile + ")").build());
    for (ConfigKey key : ConfigKey.values()) {
      spec.addOption(option(key.flag(), key.placeholder(), key.help()).build());
    }
    spec.addOption(
        OptionSpec.builder(CHECK)
            .type(boolean.class)
            .arity("0")
            .description("Validate the configuration and exit")
            .build());
    spec.addOption(
        OptionSpec.builder(STOP_TASKS)
            .type(boolean.class)
            .arity("0")
            .description(
                "Stop this node's tasks for a shutdown and exit; meshd then starts no tasks until"
                    + " it is restarted")
            .build());
    spec.addOption(
        OptionSpec.builder("-h", "--help")
            .usageHelp(true)
            .description("Print usage and exit")
            .build());
    spec.addOption(
        OptionSpec.builder("-v", "--version")
            .versionHelp(true)
            .description("Print the version and exit")
            .build());
    return spec;
  }

  private static OptionSpec.Builder option(String name, String placeholder, String help) {
    return OptionSpec.builder(name)
        .type(String.class)
        .arity("1")
        .paramLabel(placeholder)
        .description(help);
  }

  private MeshdConfig typed(Map<ConfigKey, Value> values, ConfigLimits limits)
      throws StartupException {
    Path runDir =
        RealPaths.ofDirectory(
            path(values.get(ConfigKey.RUN_DIR), Path.of("/run/meshd")), ConfigLimits.RUN_DIR_BYTES);
    int dataLoops =
        loops(values.get(ConfigKey.DATA_LOOPS), Math.clamp(processors, 1, DEFAULT_LOOPS), limits);
    return new MeshdConfig(
        RealPaths.ofDirectory(
            path(values.get(ConfigKey.DATA_DIR), Path.of("/var/lib/meshd")),
            ConfigLimits.DATA_DIR_BYTES),
        runDir,
        RealPaths.ofSocket(path(values.get(ConfigKey.SOCKET), runDir.resolve("meshd.sock"))),
        address(values.get(ConfigKey.LISTEN_ADDR)),
        number(values.get(ConfigKey.GOSSIP_PORT), Peers.PORT, LAST_PORT, "a port"),
        dataLoops,
        loops(values.get(ConfigKey.INGRESS_LOOPS), dataLoops, limits),
        word(values.get(ConfigKey.LOG_LEVEL), LogLevel.INFO, "error, warn, info, debug or trace"),
        name(values.get(ConfigKey.HOSTNAME)),
        optionalAddress(values.get(ConfigKey.HEALTH_ADDR)),
        optionalAddress(values.get(ConfigKey.METRICS_ADDR)),
        optionalAddress(values.get(ConfigKey.PAGE_ADDR)),
        optionalAddress(values.get(ConfigKey.API_ADDR)),
        new TlsFiles(
            path(values.get(ConfigKey.TLSCACERT), TLS_DIR.resolve("ca.pem")),
            path(values.get(ConfigKey.TLSCERT), TLS_DIR.resolve("server-cert.pem")),
            path(values.get(ConfigKey.TLSKEY), TLS_DIR.resolve("server-key.pem"))),
        path(values.get(ConfigKey.DOCKER_SOCKET), Path.of("/var/run/docker.sock")),
        RealPaths.ofSocket(
            path(values.get(ConfigKey.PLUGIN_SOCKET), Path.of("/run/docker/plugins/meshd.sock"))),
        word(values.get(ConfigKey.TASK_SOCKET), TaskSocket.SWARM, "swarm or engine"),
        values.get(ConfigKey.FLOW_CACHE) == null
            ? null
            : word(values.get(ConfigKey.FLOW_CACHE), FlowCache.OFF, "off or kernel"),
        word(values.get(ConfigKey.UDP_OFFLOAD), UdpOffload.AUTO, "auto or off"),
        isTrue(values.get(ConfigKey.IP_FORWARD_NO_DROP)),
        new ImageCleanup.Settings(
            cleanupLimit(values.get(ConfigKey.IMAGE_CLEANUP)),
            minAge(values.get(ConfigKey.IMAGE_MIN_AGE))),
        !values.containsKey(ConfigKey.LIMIT_CONTAINER_LOGS)
            || isTrue(values.get(ConfigKey.LIMIT_CONTAINER_LOGS)),
        new HostPermissions(
            devices(values.get(ConfigKey.ALLOW_DEVICES), limits),
            isTrue(values.get(ConfigKey.ALLOW_PRIVILEGED))));
  }

  private static @Nullable Integer cleanupLimit(@Nullable Value value) throws StartupException {
    if (value == null) {
      return ImageCleanup.Settings.DEFAULT.limit();
    }
    if (value.text().matches("(?i)off|false")) {
      return null;
    }
    if (!value.text().matches("[1-9][0-9]? ?%?")) {
      throw error(value, "a percentage from 1 to 99, or off");
    }
    return Integer.valueOf(value.text().replaceAll("\\D", ""));
  }

  private static Duration minAge(@Nullable Value value) throws StartupException {
    if (value == null) {
      return ImageCleanup.Settings.DEFAULT.minAge();
    }
    try {
      Duration age = Duration.ofNanos(GoDurations.nanos(value.text()));
      if (age.toSeconds() >= 1) {
        return age;
      }
    } catch (IllegalArgumentException _) {
      // thrown below, in the same words for every mistake
    }
    throw error(value, "a duration of at least 1s, such as 30m or 168h");
  }

  private static List<String> devices(@Nullable Value value, ConfigLimits limits)
      throws StartupException {
    if (value == null) {
      return List.of();
    }
    List<String> patterns =
        Arrays.stream(value.text().split("[,\\s]+")).filter(each -> !each.isEmpty()).toList();
    for (String pattern : patterns) {
      if (!HostPermissions.isPattern(pattern)) {
        throw error(
            new Value(pattern, value.origin()),
            "a list of absolute paths without \"..\" and \":\", or of CDI names, such as"
                + " /dev/ttyUSB* or nvidia.com/gpu=*");
      }
    }
    return limits.devices(value, patterns);
  }

  private static boolean isTrue(@Nullable Value value) throws StartupException {
    if (value != null && !value.text().matches("(?i)true|false")) {
      throw error(value, "true or false");
    }
    return value != null && Boolean.parseBoolean(value.text());
  }

  private static Path path(@Nullable Value value, Path otherwise) throws StartupException {
    if (value == null) {
      return otherwise;
    }
    if (!value.text().startsWith("/") || value.text().indexOf('\0') >= 0) {
      throw error(value, "an absolute path");
    }
    try {
      return Path.of(value.text());
    } catch (InvalidPathException _) {
      throw error(value, "a path of ASCII characters, unless meshd runs with LANG=C.UTF-8");
    }
  }

  /** A number from 1 to {@code most}; {@code noun} names it in the error. */
  private static int number(@Nullable Value value, int otherwise, int most, String noun)
      throws StartupException {
    if (value == null) {
      return otherwise;
    }
    String digits = "[0-9]{1," + String.valueOf(most).length() + "}";
    int number = value.text().matches(digits) ? Integer.parseInt(value.text()) : 0;
    if (number < 1 || number > most) {
      throw error(value, noun + " from 1 to " + most);
    }
    return number;
  }

  private static int loops(@Nullable Value value, int otherwise, ConfigLimits limits)
      throws StartupException {
    return limits.loops(value, number(value, otherwise, MAX_LOOPS, "a whole number"));
  }

  private static @Nullable InetSocketAddress optionalAddress(@Nullable Value value)
      throws StartupException {
    return value == null ? null : address(value);
  }

  private static InetSocketAddress address(@Nullable Value value) throws StartupException {
    String text = value == null ? "0.0.0.0:2377" : value.text();
    HostAndPort parts = HostAndPort.split(text);
    try {
      int port = parts.portNumber();
      boolean lacksBrackets = parts.host().contains(":") && !text.startsWith("[");
      if (port >= 1 && port <= 65535 && !lacksBrackets) {
        return new InetSocketAddress(InetAddress.ofLiteral(parts.host()), port);
      }
    } catch (IllegalArgumentException e) {
      // thrown below, in the same words for every mistake
    }
    throw new StartupException(
        (value == null ? "listen-addr" : value.origin())
            + " must be an address and a port, such as 10.0.0.5:2377 or [::]:2377, not \""
            + text
            + "\"");
  }

  private static <E extends Enum<E>> E word(@Nullable Value value, E otherwise, String allowed)
      throws StartupException {
    if (value == null) {
      return otherwise;
    }
    for (E each : otherwise.getDeclaringClass().getEnumConstants()) {
      if (each.name().equalsIgnoreCase(value.text())) {
        return each;
      }
    }
    throw error(value, allowed);
  }

  private static @Nullable String name(@Nullable Value value) throws StartupException {
    if (value == null) {
      return null;
    }
    if (!value.text().matches("[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?")) {
      throw error(value, "a host name of at most 63 letters, digits, '.', '_' and '-'");
    }
    return value.text();
  }

  private static StartupException error(Value value, String wanted) {
    return new StartupException(
        value.origin() + " must be " + wanted + ", not \"" + value.text() + "\"");
  }
}
