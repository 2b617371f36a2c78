package io.meshd.daemon.cluster.control;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import io.meshd.api.ApiEnum;
import io.meshd.api.Json;
import io.meshd.api.MountData;
import io.meshd.api.Nodes;
import io.meshd.api.PlainText;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.SourceKind;
import io.meshd.api.TaskExits;
import io.meshd.api.TaskHealth;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import io.meshd.dataplane.IpAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Bounds and escapes what nodes report, before it reaches the state or a response: Docker's clients
 * print it as it is. Nothing is refused, because a node of an older version, or one that passes on
 * a registry's error, would repeat its report forever. Cleaning twice changes nothing.
 */
public final class NodeInput {
  // Limits in characters.
  private static final int MAX_NAME = 255;
  private static final int MAX_MESSAGE = 2000;
  private static final int MAX_PULL_ERROR = 500;
  private static final int MAX_TEXT = 8000;
  private static final int MAX_LABELS = 64 << 10;
  private static final int MAX_ROOTS = 32 << 10;

  private static final int LAST_PORT = 65_535;
  private static final Pattern OPEN_PORT = Pattern.compile("[0-9]{1,5}/(tcp|udp)");
  private static final Instant LAST_TIME = Instant.parse("9999-01-01T00:00:00Z");

  private NodeInput() {}

  /** A node's description, without the fields that only responses have. */
  public static Nodes.NodeDescription description(Nodes.NodeDescription sent) {
    Nodes.TlsInfo tls = sent.tlsInfo();
    Map<String, String> labels = sent.engine().labels();
    return new Nodes.NodeDescription(
        name(sent.hostname()),
        new Nodes.Platform(name(sent.platform().architecture()), name(sent.platform().os())),
        new Nodes.Resources(sent.resources().nanoCpus(), sent.resources().memoryBytes()),
        new Nodes.Engine(
            name(sent.engine().engineVersion()), labels == null ? null : labels(labels)),
        tls == null
            ? null
            : new Nodes.TlsInfo(
                pem(tls.trustRoot()),
                PlainText.line(tls.certIssuerSubject(), MAX_TEXT),
                PlainText.line(tls.certIssuerPublicKey(), MAX_TEXT)));
  }

  private static String name(String text) {
    return PlainText.line(text, MAX_NAME);
  }

  private static String pem(String text) {
    String lines = PlainText.lines(text);
    return lines.length() <= MAX_ROOTS ? lines : "";
  }

  /** The labels that fit, the shortest first: a cut list of devices or plugins would be wrong. */
  private static Map<String, String> labels(Map<String, String> sent) {
    Map<String, String> all = new TreeMap<>();
    sent.forEach((key, value) -> all.put(PlainText.line(key), PlainText.line(value)));
    all.keySet().removeIf(key -> key.length() > MAX_NAME);
    Map<String, String> kept = new TreeMap<>();
    int total = 0;
    for (Map.Entry<String, String> label :
        all.entrySet().stream().sorted(Comparator.comparingInt(NodeInput::length)).toList()) {
      total += length(label);
      if (total <= MAX_LABELS) {
        kept.put(label.getKey(), label.getValue());
      }
    }
    return kept;
  }

  private static int length(Map.Entry<String, String> label) {
    return label.getKey().length() + label.getValue().length();
  }

  /** A task's status, without invalid ports. {@code now} replaces an invalid time. */
  static TaskRecord.Status status(TaskRecord.Status sent, Instant now) {
    List<PortConfig> ports = sent.hostPorts();
    List<String> open = sent.openPorts();
    List<String> data = sent.mountData();
    return sent.withMessage(
            isTime(sent.timestamp()) ? sent.timestamp() : Times.format(now),
            text(sent.message(), MAX_MESSAGE))
        .withError(text(sent.err(), MAX_MESSAGE))
        .withPorts(
            ports == null
                ? null
                : ports.stream().filter(NodeInput::isPort).map(NodeInput::hostPort).toList(),
            open == null ? null : open.stream().filter(OPEN_PORT.asMatchPredicate()).toList())
        .withContainer(text(sent.containerId(), MAX_NAME), text(sent.imageId(), MAX_NAME))
        .withHealth(ApiEnum.find(TaskHealth.values(), sent.health()) == null ? null : sent.health())
        .withMountData(
            data == null
                    || data.size() > TaskRecord.Status.MAX_MOUNTS
                    || !data.stream().allMatch(NodeInput::isKindOfMount)
                ? null
                : data)
        .withExits(exits(sent.exits(), now));
  }

  private static @Nullable TaskExits exits(@Nullable TaskExits sent, Instant now) {
    if (sent == null || sent.latest() == null) {
      return null;
    }
    UnaryOperator<String> time = text -> text != null && isTime(text) ? text : Times.format(now);
    List<TaskExits.Run> runs =
        sent.latest().stream()
            .filter(Objects::nonNull)
            .limit(TaskExits.KEPT_RUNS)
            .map(
                run ->
                    new TaskExits.Run(
                        time.apply(run.startedAt()),
                        time.apply(run.finishedAt()),
                        run.end().word(),
                        run.exitCode(),
                        run.oomKilled()))
            .toList();
    return runs.isEmpty() ? null : new TaskExits(sent.count(), runs, sent.staysStopped());
  }

  private static boolean isKindOfMount(String word) {
    return ApiEnum.find(SourceKind.values(), word) != null
        || ApiEnum.find(MountData.values(), word) != null;
  }

  static ImagePull.Result pull(ImagePull.Result sent) {
    return new ImagePull.Result(
        PlainText.line(sent.serviceId(), MAX_NAME),
        PlainText.line(sent.update(), MAX_NAME),
        text(sent.error(), MAX_PULL_ERROR));
  }

  private static @Nullable String text(@Nullable String text, int max) {
    return text == null ? null : PlainText.line(text, max);
  }

  /** One time that Go cannot parse would make Docker's clients refuse a whole list of tasks. */
  private static boolean isTime(String text) {
    Instant time = Times.parse(text, LAST_TIME);
    return !time.isBefore(Instant.EPOCH)
        && time.isBefore(LAST_TIME)
        && (text.equals(time.toString()) || text.equals(Times.format(time)));
  }

  private static boolean isPort(PortConfig port) {
    Integer published = port.publishedPort();
    String address = port.hostIp();
    return ("tcp".equals(port.protocol()) || "udp".equals(port.protocol()))
        && isPortNumber(port.targetPort())
        && (published == null || isPortNumber(published))
        && (address == null || isAddress(address));
  }

  private static boolean isPortNumber(int number) {
    return number >= 0 && number <= LAST_PORT;
  }

  private static boolean isAddress(String text) {
    try {
      var _ = IpAddress.parse(text);
      return text.equals(name(text));
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  private static PortConfig hostPort(PortConfig port) {
    return new PortConfig(
        null,
        port.protocol(),
        port.targetPort(),
        port.publishedPort(),
        "host",
        port.hostIp(),
        null);
  }

  /** A message that has only names, such as those of a node's containers. */
  public static <T extends Record> T names(T message, Class<T> type) {
    try (JsonParser parser = new EscapingParser(Json.bytes(message), MAX_NAME)) {
      return Json.MAPPER.readValue(parser, type);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A parser of a node's response. */
  static JsonParser response(byte[] json) throws IOException {
    return new EscapingParser(json, MAX_TEXT);
  }

  /** Makes each key and string a line of bounded length. */
  private static final class EscapingParser extends JsonParserDelegate {
    private final int max;

    EscapingParser(byte[] json, int max) throws IOException {
      super(Json.MAPPER.createParser(json));
      this.max = max;
    }

    @Override
    public @Nullable String currentName() throws IOException {
      return text(super.currentName(), max);
    }

    @Override
    public @Nullable String getText() throws IOException {
      return text(super.getText(), max);
    }

    @Override
    public @Nullable String getValueAsString() throws IOException {
      return text(super.getValueAsString(), max);
    }

    /** Makes readers call {@link #getText}. */
    @Override
    public boolean hasTextCharacters() {
      return false;
    }
  }
}
