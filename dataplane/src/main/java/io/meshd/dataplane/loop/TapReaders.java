package io.meshd.dataplane.loop;

import io.meshd.dataplane.sys.bpf.Bpf;
import io.meshd.dataplane.sys.bpf.ProducerCpu;
import io.meshd.dataplane.tap.TapDevice;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The loops that read one TAP. A task's TAP has one queue, and so one loop: a device with more
 * takes a descriptor for each and 200 KiB. A node port's has a queue for every loop. Only the first
 * queue outlives this process, and then gets all frames.
 */
final class TapReaders {
  private static final Logger LOG = LoggerFactory.getLogger(TapReaders.class);

  private final List<TapDevice> otherQueues = new ArrayList<>();
  private final List<TapHandle> handles = new ArrayList<>();

  /**
   * @param netns where the device is
   * @param onGone runs on a loop when the device does not exist any more
   */
  TapReaders(List<DataLoop> loops, Path netns, TapDevice device, int slot, Runnable onGone) {
    DataLoop first = loops.get(slot % loops.size());
    ProducerCpu producer = first.watch(device);
    handles.add(first.tap(device, slot, producer, onGone));
    int queues = device.isMultiQueue() ? loops.size() : 1;
    try {
      for (int i = 1; i < queues; i++) {
        TapDevice queue = TapDevice.openQueue(netns, device.name());
        otherQueues.add(queue);
        handles.add(loops.get((slot + i) % queues).tap(queue, slot, producer, onGone));
      }
    } catch (IOException e) {
      LOG.warn("only {} data loops read {}: {}", handles.size(), device.name(), e.getMessage());
    }
  }

  /**
   * Loads the program that chooses a frame's queue by the hash of its socket, which fragments have
   * too. The kernel's own choice moves a flow to the queue of its last reply, and so reorders it.
   *
   * @return its descriptor, or -1 if BPF is not permitted
   */
  static int loadSteering() {
    long loadHash = 0x0044_1061L; // r0 = *(u32 *) (r1 + 68)
    long exit = 0x95;
    try {
      return Bpf.socketFilter("meshd_queue", new long[] {loadHash, exit});
    } catch (IOException e) {
      LOG.debug("one data loop sends each network's published traffic: {}", e.getMessage());
      return -1;
    }
  }

  void register() {
    handles.forEach(TapHandle::register);
  }

  void unregister() {
    handles.forEach(TapHandle::unregister);
  }

  /** Closes all queues but the device's own; no loop may read them any more. */
  void close() {
    otherQueues.forEach(TapDevice::close);
  }
}
