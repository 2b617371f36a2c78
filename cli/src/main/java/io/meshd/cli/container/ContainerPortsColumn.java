package io.meshd.cli.container;

import io.meshd.api.HostAndPort;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Formats the PORTS column of {@code ps}: {@code 80/tcp} for a port that is not published, {@code
 * 0.0.0.0:8000-8010->8000-8010/tcp} for consecutive ports that the host publishes under their own
 * numbers, then {@code [::]:8080->80/tcp} for each port that has another number on the host.
 */
final class ContainerPortsColumn {
  private ContainerPortsColumn() {}

  /**
   * A range of ports. {@code ip} is empty if they are not published; {@code published} is the
   * number of {@code first} on the host.
   */
  private record Range(int first, int last, String ip, int published, String protocol) {
    static Range of(Map<String, Object> port) {
      int target = number(port, "PrivatePort");
      String ip = port.get("IP") instanceof String given ? given : "";
      return new Range(
          target, target, ip, number(port, "PublicPort"), String.valueOf(port.get("Type")));
    }

    private static int number(Map<String, Object> port, String name) {
      return port.get(name) instanceof Integer given ? given : 0;
    }

    boolean hasOtherNumber() {
      return !ip.isEmpty() && published != first;
    }

    Range with(Range next) {
      return new Range(first, next.last, ip, published, protocol);
    }

    String text() {
      String target = first == last ? String.valueOf(first) : first + "-" + last;
      if (ip.isEmpty()) {
        return target + "/" + protocol;
      }
      String onHost = hasOtherNumber() ? String.valueOf(published) : target;
      return HostAndPort.bracketed(ip) + ":" + onHost + "->" + target + "/" + protocol;
    }
  }

  /** Returns the column in Docker's order: ranges that a later port ended come first. */
  static String text(@Nullable List<Map<String, Object>> ports) {
    if (ports == null) {
      return "";
    }
    List<Range> sorted =
        ports.stream()
            .map(Range::of)
            .sorted(
                Comparator.comparingInt(Range::first)
                    .thenComparing(Range::ip)
                    .thenComparingInt(Range::published)
                    .thenComparing(Range::protocol))
            .toList();
    List<String> texts = new ArrayList<>();
    Map<String, Range> open = new LinkedHashMap<>();
    for (Range port : sorted) {
      if (port.hasOtherNumber()) {
        continue;
      }
      String place = port.ip + "/" + port.protocol;
      Range range = open.get(place);
      if (range != null && range.last + 1 == port.first) {
        open.put(place, range.with(port));
        continue;
      }
      if (range != null) {
        texts.add(range.text());
      }
      open.put(place, port);
    }
    open.values().forEach(range -> texts.add(range.text()));
    sorted.stream().filter(Range::hasOtherNumber).map(Range::text).forEach(texts::add);
    return String.join(", ", texts);
  }
}
