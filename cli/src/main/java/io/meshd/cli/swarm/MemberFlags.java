package io.meshd.cli.swarm;

import io.meshd.api.ApiEnum;
import io.meshd.api.Availability;
import io.meshd.cli.grammar.Failure;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags with which a node enters a swarm, by {@code swarm init} or {@code swarm join}. */
final class MemberFlags {
  @Option(
      names = "--advertise-addr",
      paramLabel = "string",
      description = "Advertised address (format: \"<ip|interface>[:port]\")")
  String advertiseAddr = "";

  @Option(
      names = "--listen-addr",
      paramLabel = "node-addr",
      description = "Listen address (format: \"<ip|interface>[:port]\")")
  String listenAddr = "0.0.0.0:2377";

  @Option(
      names = "--data-path-addr",
      paramLabel = "string",
      description =
          "Address or interface to use for data path traffic (format: \"<ip|interface>\")")
  String dataPathAddr = "";

  @Option(
      names = "--availability",
      paramLabel = "string",
      description = "Availability of the node (\"active\", \"pause\", \"drain\")")
  private @Nullable String availability;

  /** Returns the availability in lower case; null if it was not given. */
  @Nullable String availability() {
    String value = availability == null ? null : availability.toLowerCase(Locale.ROOT);
    if (value != null && ApiEnum.find(Availability.values(), value) == null) {
      throw new Failure(
          "invalid availability \"%s\", only active, pause and drain are supported"
              .formatted(availability));
    }
    return value;
  }
}
