package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.FastPathStatus.Fault;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.netlink.TrafficControl;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the devices that should run the BPF programs with the kernel's state, and repairs them.
 * Traffic shapers and network managers delete qdiscs, and set devices down or change their MTU.
 */
final class Hooks {
  private static final Logger LOG = LoggerFactory.getLogger(Hooks.class);

  private final Path host;

  /** The errors of the last {@link #repair}. */
  private Map<Hook, String> failures = Map.of();

  /**
   * A device and the program that it should run.
   *
   * @param port whose veth or TAP the device is; null for the underlay's interface
   * @param program its descriptor
   */
  record Hook(@Nullable String port, String device, int index, int program, String filter) {}

  Hooks(Path host) {
    this.host = host;
  }

  /** Reads the kernel, and changes nothing. */
  List<Fault> faults(List<Hook> hooks) throws IOException {
    List<Fault> faults = new ArrayList<>();
    examine(hooks)
        .forEach(
            (hook, text) -> {
              String failure = failures.get(hook);
              faults.add(new Fault(hook.port, failure == null ? text : text + ": " + failure));
            });
    return faults;
  }

  /** Logs each repair, and a repeated failure once. */
  void repair(List<Hook> hooks) throws IOException {
    Map<Hook, String> failed = new HashMap<>();
    for (Map.Entry<Hook, String> fault : examine(hooks).entrySet()) {
      Hook hook = fault.getKey();
      try {
        new TrafficControl(host).attach(hook.index, hook.program, hook.filter);
        if (hook.port != null) {
          new VethPair(hook.port, host).up();
        }
        LOG.warn("flow-cache: repaired a change by another program: {}", fault.getValue());
      } catch (IOException e) {
        String reason = String.valueOf(e.getMessage()).replace(" in " + host, "");
        failed.put(hook, reason);
        if (!reason.equals(failures.get(hook))) {
          LOG.warn("flow-cache: {}, will retry: {}", fault.getValue(), reason);
        }
      }
    }
    failures = failed;
  }

  private Map<Hook, String> examine(List<Hook> hooks) throws IOException {
    if (hooks.isEmpty()) {
      return Map.of();
    }
    return NetlinkSocket.call(
        host,
        "cannot read tc filters",
        socket -> {
          Map<Hook, String> found = new LinkedHashMap<>();
          for (Hook hook : hooks) {
            String fault = examine(socket, hook);
            if (fault != null) {
              found.put(hook, fault);
            }
          }
          return found;
        });
  }

  private static @Nullable String examine(NetlinkSocket socket, Hook hook) throws IOException {
    if (!TrafficControl.has(socket, hook.index, hook.filter)) {
      return "the tc filter %s is missing on %s".formatted(hook.filter, hook.device);
    }
    return hook.port == null ? null : VethPair.fault(socket, hook.device);
  }
}
