package io.meshd.cli.service;

import io.meshd.api.Services.PortConfig;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Formats the PORTS column of {@code service ls}: {@code *:8080->80/tcp}, consecutive ports as
 * {@code *:8080-8082->80-82/tcp}. Ports with an address of their own show it in place of the star.
 * Ports of host mode belong to the tasks and are left out.
 */
final class ServicePortsColumn {
  private ServicePortsColumn() {}

  private record Range(
      String ip, int published, int publishedEnd, int target, int targetEnd, String protocol) {
    static Range of(String address, PortConfig port) {
      int published = ServicePorts.published(port);
      int target = port.targetPort();
      return new Range(address, published, published, target, target, ServicePorts.protocol(port));
    }

    /**
     * Whether the next port extends this range. In Docker's rule both numbers grow by at most one,
     * and a range has each target once.
     */
    boolean extendsTo(Range next) {
      boolean isRange = targetEnd != target;
      return next.protocol.equals(protocol)
          && next.ip.equals(ip)
          && next.published - publishedEnd <= 1
          && next.target >= targetEnd
          && next.target - targetEnd <= 1
          && !(isRange && next.target <= targetEnd);
    }

    Range with(Range next) {
      return new Range(ip, published, next.published, target, next.target, protocol);
    }

    String text() {
      return ip
          + ":"
          + side(published, publishedEnd)
          + "->"
          + side(target, targetEnd)
          + "/"
          + protocol;
    }

    private static String side(int first, int last) {
      return last > first ? first + "-" + last : String.valueOf(first);
    }
  }

  static String text(@Nullable List<PortConfig> ports) {
    if (ports == null) {
      return "";
    }
    List<Range> sorted =
        ports.stream()
            .filter(port -> ServicePorts.mode(port).equals("ingress"))
            .flatMap(port -> ServicePorts.addresses(port).stream().map(ip -> Range.of(ip, port)))
            .sorted(
                Comparator.comparing(Range::protocol)
                    .thenComparing(Range::ip)
                    .thenComparingInt(Range::published))
            .toList();
    List<String> texts = new ArrayList<>();
    Range range = null;
    for (Range port : sorted) {
      if (range != null && range.extendsTo(port)) {
        range = range.with(port);
        continue;
      }
      if (range != null) {
        texts.add(range.text());
      }
      range = port;
    }
    if (range != null) {
      texts.add(range.text());
    }
    return String.join(", ", texts);
  }
}
