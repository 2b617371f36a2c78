package io.meshd.testcluster.harness;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The objects of an HPROF file of a 64-bit JVM (OpenJDK, hotspot/share/services/heapDumper.cpp).
 */
final class HeapDump {
  private static final int HEADER_BYTES = 31;
  private static final int STRING = 0x01;
  private static final int LOAD_CLASS = 0x02;
  private static final int HEAP_SEGMENT = 0x1c;
  private static final int CLASS = 0x20;
  private static final int INSTANCE = 0x21;
  private static final int OBJECT_ARRAY = 0x22;
  private static final int PRIMITIVE_ARRAY = 0x23;
  private static final int REFERENCE = 2;

  /** Bytes of a value, by its type. */
  private static final int[] SIZES = {0, 0, 8, 0, 1, 2, 4, 8, 1, 2, 4, 8};

  /** Bytes after the object's ID, by the tag of a root. */
  private static final Map<Integer, Integer> ROOTS =
      Map.of(0xff, 0, 1, 8, 2, 8, 3, 8, 4, 4, 5, 0, 6, 4, 7, 0, 8, 8);

  /** {@code field}: as {@code java.util.HashMap.table}; empty in an array or on a stack. */
  record Edge(String field, long target) {}

  /** {@code length}: of an array, or 0. */
  record Item(String type, int length, List<Edge> edges) {}

  private record Field(String name, int type) {}

  private record Layout(long parent, List<Field> fields) {}

  private final ByteBuffer in;
  private final Map<Long, String> names = new HashMap<>();
  private final Map<Long, Layout> layouts = new HashMap<>();
  private final Map<Long, Integer> positions = new HashMap<>();

  /** Static fields, stacks and the JVM's own references. */
  final List<Edge> roots = new ArrayList<>();

  HeapDump(Path file) throws IOException {
    in = ByteBuffer.wrap(Files.readAllBytes(file)).position(HEADER_BYTES);
    while (in.hasRemaining()) {
      int tag = in.get();
      int length = skip(4).getInt();
      int end = in.position() + length;
      if (tag == STRING) {
        names.put(
            in.getLong(),
            new String(in.array(), in.position(), length - 8, StandardCharsets.UTF_8));
      } else if (tag == LOAD_CLASS) {
        names.put(
            skip(4).getLong(),
            name(skip(4).getLong()).replace('/', '.').replaceFirst("[+.]0x.*", ""));
      }
      while (tag == HEAP_SEGMENT && in.position() < end) {
        index();
      }
      in.position(end);
    }
  }

  private void index() {
    int start = in.position();
    int tag = Byte.toUnsignedInt(in.get());
    long id = in.getLong();
    if (tag > CLASS && tag <= PRIMITIVE_ARRAY) {
      positions.put(id, start);
    }
    switch (tag) {
      case CLASS -> readClass(id);
      case INSTANCE -> skip(skip(12).getInt());
      case OBJECT_ARRAY -> skip(8 + 8 * skip(4).getInt());
      case PRIMITIVE_ARRAY -> skip(skip(4).getInt() * SIZES[in.get()]);
      default -> {
        roots.add(new Edge("", id));
        skip(Objects.requireNonNull(ROOTS.get(tag)));
      }
    }
  }

  private void readClass(long id) {
    long parent = skip(4).getLong();
    skip(5 * 8 + 4 + 2); // loader, signers, domain, reserved, instance size, empty constant pool
    for (int left = in.getShort(); left > 0; left--) {
      readValue(readField(id), roots);
    }
    List<Field> fields = new ArrayList<>();
    for (int left = in.getShort(); left > 0; left--) {
      fields.add(readField(id));
    }
    layouts.put(id, new Layout(parent, fields));
  }

  private Field readField(long classId) {
    return new Field(name(classId) + "." + name(in.getLong()), in.get());
  }

  private void readValue(Field field, List<Edge> edges) {
    if (field.type == REFERENCE) {
      edges.add(new Edge(field.name, in.getLong()));
    } else {
      skip(SIZES[field.type]);
    }
  }

  /** Returns each object only once; null after that, and for a class or a null reference. */
  @Nullable Item take(long id) {
    Integer start = positions.remove(id);
    if (start == null) {
      return null;
    }
    int tag = in.position(start).get();
    skip(12);
    List<Edge> edges = new ArrayList<>();
    if (tag == INSTANCE) {
      long classId = in.getLong();
      skip(4);
      for (Layout at = layouts.get(classId); at != null; at = layouts.get(at.parent)) {
        at.fields.forEach(field -> readValue(field, edges));
      }
      return new Item(name(classId), 0, edges);
    }
    int length = in.getInt();
    if (tag == PRIMITIVE_ARRAY) {
      return new Item("primitive[]", length, edges);
    }
    String type = name(in.getLong());
    for (int i = 0; i < length; i++) {
      edges.add(new Edge("", in.getLong()));
    }
    return new Item(type, length, edges);
  }

  private String name(long id) {
    return names.getOrDefault(id, "?");
  }

  private ByteBuffer skip(int bytes) {
    return in.position(in.position() + bytes);
  }
}
