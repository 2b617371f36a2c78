package io.meshd.daemon.host.linux;

import io.meshd.dataplane.sys.bpf.ProducerCpu;
import io.meshd.dataplane.sys.socket.SocketBuffers;
import io.meshd.dataplane.sys.thread.Scheduling;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A privilege that this process lacks and can work without, as in a user namespace or with fewer
 * capabilities than the package's service has.
 *
 * @param what is refused, and which privilege would allow it
 * @param cost what is worse without it
 */
public record MissingPrivilege(String what, String cost) {

  /** Finds the missing ones by trying; changes nothing. */
  public static List<MissingPrivilege> all() throws IOException {
    List<MissingPrivilege> all = new ArrayList<>();
    if (!Scheduling.permitsRealtime()) {
      all.add(
          new MissingPrivilege(
              "cannot raise the priority of the data plane threads (needs CAP_SYS_NICE)",
              "latency is higher when the CPUs are busy"));
    }
    try (ProducerCpu _ = ProducerCpu.open()) {
      // loading it is the whole check
    } catch (IOException e) {
      all.add(
          new MissingPrivilege(
              "data plane threads cannot follow their tasks across CPUs (needs CAP_BPF)",
              "latency is higher on an idle machine"));
    }
    if (ControlGroups.root() == null) {
      all.add(
          new MissingPrivilege(
              "tasks run without cgroups (needs a writable cgroup v2)",
              "leftover processes of a task are found only by their network namespace"));
    }
    if (UserNamespace.own().hasRootAlone()) {
      all.add(
          new MissingPrivilege(
              "only one user ID is mapped (needs the uidmap package and /etc/subuid)",
              "tasks cannot run as a different user"));
    }
    all.addAll(socketBuffers(SocketBuffers.LARGEST));
    return List.copyOf(all);
  }

  /** One for each direction in which a socket gets fewer than these bytes. */
  public static List<MissingPrivilege> socketBuffers(int bytes) throws IOException {
    List<MissingPrivilege> missing = new ArrayList<>();
    for (SocketBuffers buffers : SocketBuffers.values()) {
      int granted = buffers.granted(bytes);
      if (granted < bytes) {
        missing.add(
            new MissingPrivilege(
                ("UDP %s buffers get %d KiB instead of %d KiB (needs the host's CAP_NET_ADMIN, or"
                        + " `sysctl -w %s=%d` on the host and a restart of meshd)")
                    .formatted(
                        buffers.name().toLowerCase(Locale.ROOT),
                        granted >> 10,
                        bytes >> 10,
                        buffers.limit(),
                        bytes),
                "bursts of packets are dropped, which lowers throughput between nodes"));
      }
    }
    return missing;
  }

  @Override
  public String toString() {
    return what + ": " + cost;
  }
}
