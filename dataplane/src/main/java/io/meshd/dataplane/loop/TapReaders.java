package io.meshd.dataplane.loop;

import io.meshd.dataplane.sys.bpf.ProducerCpu;
import io.meshd.dataplane.tap.QueueSteering;
import io.meshd.dataplane.tap.TapDevice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The loops that read one TAP. A task's TAP has a queue for one main loop, and a node port's for
 * each. The last queue of both is the light loop's. Only the first queue outlives this process, and
 * then gets all frames. It is the only one where BPF is not permitted, and in a TAP that was made
 * without queues.
 */
final class TapReaders {
  private static final Logger LOG = LoggerFactory.getLogger(TapReaders.class);

  private final List<TapDevice> otherQueues = new ArrayList<>();
  private final List<TapHandle> handles = new ArrayList<>();

  private final DataLoops loops;
  private final TapDevice device;
  private final int slot;
  private final @Nullable ProducerCpu producer;
  private final Runnable onGone;
  private boolean reading;

  /**
   * Begins with the first queue.
   *
   * @param onGone runs on a loop when the device does not exist any more
   */
  TapReaders(DataLoops loops, TapDevice device, int slot, Runnable onGone) {
    this.loops = loops;
    this.device = device;
    this.slot = slot;
    this.onGone = onGone;
    producer = mainLoop(0).watch(device);
    add(device, mainLoop(0));
  }

  private DataLoop mainLoop(int queue) {
    return loops.main().get((slot + queue) % loops.main().size());
  }

  private void add(TapDevice queue, DataLoop loop) {
    TapHandle handle = loop.tap(queue, slot, producer, onGone);
    handles.add(handle);
    if (reading) {
      handle.register();
    }
  }

  /** Opens the other queues, if the device can have any; to be called once. */
  void openQueues() {
    QueueSteering steering = loops.steering();
    if (steering == null || !device.isMultiQueue()) {
      return;
    }
    boolean nodePort = !device.isPersistent();
    int mainQueues = nodePort ? loops.main().size() : 1;
    try {
      device.steer(steering.program(nodePort));
      for (int i = 1; i <= mainQueues; i++) {
        otherQueues.add(device.openQueue());
        add(otherQueues.getLast(), i < mainQueues ? mainLoop(i) : loops.all().getLast());
      }
    } catch (IOException e) {
      LOG.warn("only {} data loops read {}: {}", handles.size(), device.name(), e.getMessage());
    }
  }

  void register() {
    reading = true;
    handles.forEach(TapHandle::register);
  }

  void unregister() {
    reading = false;
    handles.forEach(TapHandle::unregister);
  }

  /** Forwards what waits in the last queue and closes it, unless it is the only one. */
  void closeLastQueue() {
    if (!otherQueues.isEmpty()) {
      handles.removeLast().finish();
      otherQueues.removeLast().close();
    }
  }

  /** Closes all queues but the device's own; no loop may read them any more. */
  void close() {
    otherQueues.forEach(TapDevice::close);
  }
}
