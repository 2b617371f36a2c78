package io.meshd.dataplane.loop;

import io.meshd.dataplane.TapAttachment;
import io.meshd.dataplane.sys.DescriptorKeeper;
import io.meshd.dataplane.tap.TapDevice;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the descriptors of TAPs open while the daemon restarts, so that the devices never lose
 * their carrier and frames of tasks wait. The name of a kept descriptor contains its {@link
 * TapAttachment}.
 */
final class KeptTaps {
  private static final Logger LOG = LoggerFactory.getLogger(KeptTaps.class);
  private static final String PREFIX = "tap\t";

  private final DescriptorKeeper keeper;

  KeptTaps(DescriptorKeeper keeper) {
    this.keeper = keeper;
  }

  /** Takes over the previous process's TAPs that still exist. */
  Map<TapAttachment, TapDevice> take() {
    Map<TapAttachment, TapDevice> taken = new HashMap<>();
    keeper
        .takeAll(PREFIX)
        .forEach(
            (name, descriptor) -> {
              String[] parts = name.split("\t", -1);
              try {
                TapDevice device = TapDevice.of(descriptor);
                taken.put(new TapAttachment(parts[1], Path.of(parts[2]), parts[3]), device);
              } catch (IOException e) {
                LOG.debug("{}: {}", name, e.getMessage());
                keeper.drop(name);
              }
            });
    return taken;
  }

  /** Opens a TAP; if it is busy, a descriptor dropped a moment ago may still be kept. */
  TapDevice open(TapAttachment asked, boolean multiQueue) throws IOException {
    try {
      return TapDevice.open(asked.netns(), asked.device(), multiQueue);
    } catch (TapDevice.BusyException e) {
      keeper.letGo();
      return TapDevice.open(asked.netns(), asked.device(), multiQueue);
    }
  }

  void keep(TapAttachment attachment, TapDevice device) {
    keeper.keep(name(attachment), device.fd());
  }

  void drop(TapAttachment attachment) {
    keeper.drop(name(attachment));
  }

  private static String name(TapAttachment attachment) {
    return PREFIX + attachment.port() + "\t" + attachment.netns() + "\t" + attachment.device();
  }
}
