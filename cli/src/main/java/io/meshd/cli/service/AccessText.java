package io.meshd.cli.service;

import io.meshd.api.Access;
import io.meshd.api.Access.Admission;
import io.meshd.api.Access.Way;
import io.meshd.cli.format.TabWriter;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Formats the output of {@code service access}: a line for each way in and each allow-to list, then
 * the warnings.
 */
final class AccessText {
  private AccessText() {}

  static String of(Access.Report report) {
    List<String> lines = new ArrayList<>();
    lines.add("SERVICE\tWAY IN\tTASK SEES\tENCRYPTED\tADMITS");
    Set<String> warnings = new LinkedHashSet<>();
    for (Way way : report.ways()) {
      lines.add(
          String.join("\t", way.service(), name(way), seen(way), encrypted(way), admitted(way)));
      way.flags().forEach(flag -> warnings.add(warning(way.service(), flag)));
    }
    String egress = report.egress() == null ? "" : egress(report.egress(), warnings);

    if (!report.staleNodes().isEmpty()) {
      warnings.add(
          "\nThese nodes are not ready, and may enforce older rules: "
              + String.join(", ", report.staleNodes())
              + "\n");
    }
    return TabWriter.align(lines) + egress + String.join("", warnings);
  }

  private static String egress(List<Access.Outbound> services, Set<String> warnings) {
    List<String> lines = new ArrayList<>(List.of("SERVICE\tMAY CONNECT TO"));
    for (Access.Outbound one : services) {
      lines.add(
          one.service()
              + "\t"
              + (one.allowed().isEmpty() ? "only its overlays" : String.join(", ", one.allowed()))
              + (one.audit() ? " (audit mode: everything else too)" : "")
              + (one.flags().isEmpty() ? "" : " (!)"));
      one.flags().forEach(flag -> warnings.add(warning(one.service(), flag)));
    }
    return "\n" + TabWriter.align(lines);
  }

  private static String warning(String service, Access.Flag flag) {
    return "\n(!) %s: %s\n    fix: %s\n".formatted(service, flag.text(), flag.fix());
  }

  private static String name(Way way) {
    Access.Port port = way.port();
    return way.kind().word()
        + " "
        + (port == null ? way.networks().getFirst() : port.describe())
        + (way.flags().isEmpty() ? "" : " (!)");
  }

  private static String seen(Way way) {
    return way.clientAddress()
        + (way.ipv6Clients() == null ? "" : " (IPv6: " + way.ipv6Clients() + ")");
  }

  private static String encrypted(Way way) {
    Boolean encrypted = way.encrypted();
    if (encrypted == null) {
      return "-";
    }
    String networks = way.port() == null ? "" : " (" + String.join(", ", way.networks()) + ")";
    return (encrypted ? "yes" : "no") + networks;
  }

  private static String admitted(Way way) {
    if (way.admitted().isEmpty()) {
      return way.closed() == null ? "nobody" : "nobody (" + way.closed() + ")";
    }
    return way.admitted().stream()
        .map(one -> client(one) + (way.port() == null ? ports(one) : ""))
        .collect(Collectors.joining(", ", "", way.audit() ? " (audit mode)" : ""));
  }

  private static String client(Admission admission) {
    return admission.client().equals(Access.EVERYBODY) ? "everybody" : admission.client();
  }

  /** In the syntax of {@code allow-from}. */
  private static String ports(Admission admission) {
    String protocol = admission.protocol();
    int first = admission.firstPort();
    int last = admission.lastPort();
    if (first == Admission.ALL.firstPort() && last == Admission.ALL.lastPort()) {
      return protocol.equals(Admission.ALL.protocol()) ? "" : ":" + protocol;
    }
    return ":" + first + (last == first ? "" : "-" + last) + "/" + protocol;
  }
}
