package io.meshd.dataplane.flowcache;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.bpf.Bpf;
import io.meshd.dataplane.vxlan.PathTable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.HashMap;
import java.util.Map;

/**
 * The largest frame that the path to each VTEP carries, as a BPF map. The programs look there only
 * for frames that do not pass on every path.
 */
final class PathLimits implements AutoCloseable {
  private static final int MOST = 1 << 14;

  private final int map;
  private Map<Integer, Integer> known = Map.of();

  PathLimits() throws IOException {
    map = Bpf.hashMap("meshd_paths", Integer.BYTES, Integer.BYTES, MOST);
  }

  int map() {
    return map;
  }

  /** Takes over what has changed. */
  synchronized void use(PathTable paths) {
    Map<Integer, Integer> now = new HashMap<>();
    paths.forEachKnown(now::put);
    try (Arena arena = Arena.ofConfined()) {
      for (Integer vtep : known.keySet()) {
        if (!now.containsKey(vtep)) {
          Bpf.remove(map, arena.allocateFrom(JAVA_INT, Wire.order(vtep)));
        }
      }
      now.forEach(
          (vtep, bytes) -> {
            if (!bytes.equals(known.get(vtep))) {
              Bpf.put(
                  map,
                  arena.allocateFrom(JAVA_INT, Wire.order(vtep)),
                  arena.allocateFrom(JAVA_INT, bytes));
            }
          });
    }
    known = now;
  }

  @Override
  public void close() {
    Libc.close(map);
  }
}
