package io.meshd.daemon.state.format;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.hash.Hashing;
import com.google.common.hash.HashingOutputStream;
import io.meshd.daemon.state.Allocation;
import io.meshd.daemon.state.Assignment;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.PayloadRecord;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * Encodes states, deltas, commands and outcomes as JSON. Equal values give equal bytes on every
 * node, because map entries are sorted by key. Unknown fields are ignored, so that messages of
 * newer nodes can be read. Unknown commands are errors.
 */
public final class StateCodec {
  private StateCodec() {}

  private static final String FORMAT = "format";
  private static final byte[] FORMAT_KEY =
      ("\"" + FORMAT + "\"").getBytes(StandardCharsets.US_ASCII);

  /** The end of nearly all entries. */
  private static final byte[] CURRENT_FORMAT = lastField(CommandFormat.CURRENT);

  private static final ObjectMapper MAPPER =
      JsonMapper.builder()
          .addModule(SharedValues.module())
          .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
          .disable(StreamWriteFeature.AUTO_CLOSE_TARGET)
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
          .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
          .defaultPropertyInclusion(
              JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, JsonInclude.Include.ALWAYS))
          .build();

  /** The JSON form of a state, with sorted maps. */
  private record Document(
      long version,
      @Nullable ClusterRecord cluster,
      Map<String, NodeRecord> nodes,
      Map<String, NetworkRecord> networks,
      Map<String, ServiceRecord> services,
      Map<String, TaskRecord> tasks,
      Map<String, EndpointRecord> endpoints,
      Map<String, NodeAddress> nodeAddresses,
      @Nullable Allocation allocation,
      @Nullable Map<String, PayloadRecord> payloads,
      @Nullable Map<String, PayloadPart> payloadParts,
      @Nullable Map<String, NodeLocalNetwork> nodeLocalNetworks) {}

  /** Encodes a state as it is; a worker's must be {@link ClusterState#redacted} first. */
  public static byte[] encode(ClusterState state) {
    return write(document(state, Comparator.naturalOrder()));
  }

  /** Encodes a state without a copy in memory. Leaves the stream open. */
  public static void encode(ClusterState state, OutputStream out) throws IOException {
    MAPPER.writeValue(out, document(state, Comparator.naturalOrder()));
  }

  /** Encodes a state with the tasks of each service together, so that their specs compress. */
  public static void encodeByService(ClusterState state, OutputStream out) throws IOException {
    Comparator<String> byService =
        Comparator.comparing(id -> Objects.requireNonNull(state.tasks().get(id)).serviceId());
    MAPPER.writeValue(out, document(state, byService.thenComparing(Comparator.naturalOrder())));
  }

  private static Document document(ClusterState state, Comparator<String> taskOrder) {
    Map<String, TaskRecord> tasks = new TreeMap<>(taskOrder);
    tasks.putAll(state.tasks());
    return new Document(
        state.version(),
        state.cluster(),
        new TreeMap<>(state.nodes()),
        new TreeMap<>(state.networks()),
        new TreeMap<>(state.services()),
        tasks,
        new TreeMap<>(state.endpoints()),
        new TreeMap<>(state.nodeAddresses()),
        state.allocation(),
        orNull(state.payloads().records()),
        orNull(state.payloads().parts()),
        orNull(state.nodeLocalNetworks()));
  }

  /**
   * @throws UncheckedIOException when the bytes are no state
   */
  public static ClusterState decode(byte[] json) {
    return state(read(json, Document.class));
  }

  /**
   * Decodes a state without a copy of its JSON in memory. Leaves the stream open.
   *
   * @throws JsonProcessingException when the bytes are no state
   * @throws Heap.TooSmallException when the state does not fit into this process
   */
  public static ClusterState decode(InputStream json) throws IOException {
    Document read;
    try {
      read = MAPPER.readValue(Heap.guarded(json, "the cluster state"), Document.class);
    } catch (JsonProcessingException e) {
      if (e.getCause() instanceof Heap.TooSmallException small) {
        throw small;
      }
      throw e;
    }
    if (read == null) {
      throw new JsonParseException("expected a cluster state, got null");
    }
    return state(read);
  }

  private static ClusterState state(Document read) {
    return new ClusterState(
        read.version,
        read.cluster,
        persistent(read.nodes),
        persistent(read.networks),
        persistent(read.services),
        persistent(read.tasks),
        persistent(read.endpoints),
        persistent(read.nodeAddresses),
        read.allocation == null ? Allocation.EMPTY : read.allocation,
        new PayloadStore(persistent(read.payloads), persistent(read.payloadParts)),
        persistent(read.nodeLocalNetworks));
  }

  /** Leaves out empty maps, so that a state without payloads has the bytes of earlier versions. */
  private static <V> @Nullable Map<String, V> orNull(PMap<String, V> map) {
    return map.isEmpty() ? null : new TreeMap<>(map);
  }

  private record Payloads(
      Map<String, PayloadRecord> payloads, @Nullable Map<String, PayloadPart> payloadParts) {}

  /**
   * Reads the secrets and configs that nodes up to log format 8 kept on disk.
   *
   * @throws UncheckedIOException when the bytes are no such store
   */
  public static PayloadStore decodePayloads(byte[] json) {
    Payloads read = read(json, Payloads.class);
    return new PayloadStore(persistent(read.payloads), persistent(read.payloadParts));
  }

  /** SHA-256 of the whole state in hexadecimal, to compare managers. */
  public static String digest(ClusterState state) {
    try {
      var out = new HashingOutputStream(Hashing.sha256(), OutputStream.nullOutputStream());
      encode(state, out);
      return out.hash().toString();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static byte[] encode(StateDelta delta) {
    return write(delta);
  }

  /**
   * @throws UncheckedIOException when the bytes are no delta
   */
  public static StateDelta decodeDelta(byte[] json) {
    return read(json, StateDelta.class);
  }

  public static byte[] encode(Assignment assignment) {
    return write(assignment);
  }

  /**
   * @throws UncheckedIOException when the bytes are no assignment
   */
  public static Assignment decodeAssignment(byte[] json) {
    return read(json, Assignment.class);
  }

  /** Encodes a log entry for managers that all know the current format. */
  public static byte[] encode(Command command) {
    return encode(command, CommandFormat.CURRENT);
  }

  /**
   * Encodes a log entry, with its format unless that is the first.
   *
   * @param agreed see {@link CommandFormat#agreed}; the entry gets that format, and so its meaning
   */
  public static byte[] encode(Command command, int agreed) {
    int format =
        agreed == Integer.MAX_VALUE
            ? command.format()
            : Math.max(command.format(), Math.min(CommandFormat.CURRENT, agreed));
    byte[] entry = write(command);
    if (format == CommandFormat.FIRST) {
      return entry;
    }
    byte[] last = lastField(format);
    int length = entry.length - 1; // without the closing brace
    return ByteBuffer.allocate(length + last.length).put(entry, 0, length).put(last).array();
  }

  /** The end of an entry with that format; encoded commands have other fields before it. */
  private static byte[] lastField(int format) {
    return (",\"" + FORMAT + "\":" + format + "}").getBytes(StandardCharsets.US_ASCII);
  }

  /** The part of an entry that every version can read. */
  private record Head(@Nullable Integer format) {}

  /**
   * Returns the format of an entry. Most have the current one or none, and are not parsed for it.
   *
   * @throws UncheckedIOException when the bytes are no entry of any version
   */
  public static int formatOf(byte[] entry) {
    int from = Math.max(0, entry.length - CURRENT_FORMAT.length);
    if (Arrays.equals(entry, from, entry.length, CURRENT_FORMAT, 0, CURRENT_FORMAT.length)) {
      return CommandFormat.CURRENT;
    }
    if (!contains(entry, FORMAT_KEY)) {
      return CommandFormat.FIRST;
    }
    Integer format = read(entry, Head.class).format();
    return format == null ? CommandFormat.FIRST : format;
  }

  private static boolean contains(byte[] text, byte[] part) {
    for (int i = 0; i + part.length <= text.length; i++) {
      if (text[i] == part[0] && Arrays.equals(text, i, i + part.length, part, 0, part.length)) {
        return true;
      }
    }
    return false;
  }

  /**
   * @throws UncheckedIOException when the bytes are no command that this version knows
   */
  public static Command decodeCommand(byte[] json) {
    return read(json, Command.class);
  }

  /** Encodes the state machine's answer to a log entry. */
  public static byte[] encode(Outcome outcome) {
    return write(outcome);
  }

  /**
   * @throws UncheckedIOException when the bytes are no outcome
   */
  public static Outcome decodeOutcome(byte[] json) {
    return read(json, Outcome.class);
  }

  /** Length of one record as JSON. */
  public static int encodedBytes(Object record) {
    return write(record).length;
  }

  private static <V> PMap<String, V> persistent(@Nullable Map<String, V> map) {
    return map == null ? RecordMap.empty() : RecordMap.of(map);
  }

  static byte[] write(Object value) {
    try {
      return MAPPER.writeValueAsBytes(value);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static <T> T read(byte[] json, Class<T> type) {
    try {
      T value = MAPPER.readValue(json, type);
      if (value == null) {
        throw new IOException("expected " + type.getSimpleName() + ", got null");
      }
      return value;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
