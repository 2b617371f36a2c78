package io.meshd.daemon.observe.doctor.firewall;

import com.google.common.collect.Iterables;
import io.meshd.api.FindingCode;
import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Notes the published ports that {@link FirewallCheck} and {@link FloatingPortCheck} leave out. */
public record SkippedPortsCheck(ExaminedNode here) implements Check {
  private static final int MOST_NAMED = 8;

  @Override
  public void run(Notes notes) {
    NodeRecord prober = here.others().isEmpty() ? null : here.self();
    Map<String, SortedSet<String>> byReason = new TreeMap<>();
    int probed = 0;
    for (ServiceRecord service : here.state().services().values()) {
      for (PortConfig port : service.ports()) {
        String reason = reason(port, prober);
        if (reason != null) {
          byReason
              .computeIfAbsent(reason, _ -> new TreeSet<>())
              .add(ServiceSpecs.publishedPort(port) + "/" + ServiceSpecs.protocol(port));
        } else if (ServiceSpecs.protocol(port).equals("tcp")) {
          probed++;
        }
      }
    }
    byReason.forEach(
        (reason, ports) ->
            note(
                notes,
                String.join(", ", Iterables.limit(ports, MOST_NAMED))
                    + (ports.size() > MOST_NAMED
                        ? " and " + (ports.size() - MOST_NAMED) + " more"
                        : ""),
                reason));
    if (probed > FirewallCheck.MOST_PORTS) {
      note(notes, "the highest TCP ports", "doctor probes only " + FirewallCheck.MOST_PORTS);
    }
  }

  private static void note(Notes notes, String ports, String reason) {
    notes.note(
        FindingCode.PORTS_UNCHECKED,
        "the firewall was not tested for %s: %s".formatted(ports, reason),
        "test that from a client");
  }

  private static @Nullable String reason(PortConfig port, @Nullable NodeRecord prober) {
    boolean floating = port.floatingIps() != null && !port.floatingIps().isEmpty();
    if (!FirewallCheck.admits(port, prober)) {
      return "the allow-list does not admit doctor's probes";
    }
    if (port.hostIp() != null) {
      return "doctor does not probe ports on a single address";
    }
    if (!ServiceSpecs.protocol(port).equals("tcp")) { // FirewallCheck notes the others
      return floating || prober == null
          ? "a blocked UDP port cannot be told from a silent server"
          : null;
    }
    if (floating && prober == null) {
      return "no other node can probe the floating address";
    }
    return ServiceSpecs.host(port) && prober != null && prober.address().contains(":")
        ? "host-mode ports cannot be probed over IPv6"
        : null;
  }
}
