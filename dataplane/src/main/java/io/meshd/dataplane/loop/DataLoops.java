package io.meshd.dataplane.loop;

import io.meshd.dataplane.tap.QueueSteering;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node's loops.
 *
 * @param all the main loops, and then the light loop if there is one
 * @param steering null if BPF is not permitted; there is no light loop then
 */
record DataLoops(List<DataLoop> all, @Nullable QueueSteering steering) {
  List<DataLoop> main() {
    return steering == null ? all : all.subList(0, all.size() - 1);
  }
}
