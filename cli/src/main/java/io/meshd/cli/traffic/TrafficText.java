package io.meshd.cli.traffic;

import io.meshd.api.HostAndPort;
import io.meshd.api.Traffic.End;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import org.jspecify.annotations.Nullable;

/** Formats the ends of flows and packets, and times, as short as a table needs them. */
final class TrafficText {
  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm:ss.SSS");

  private TrafficText() {}

  /** Returns the name and the address: {@code web.1 10.0.1.6:80}. */
  static String named(@Nullable End end, boolean whole) {
    if (end == null) {
      return "";
    }
    return end.name() == null ? address(end) : name(end.name(), whole) + " " + address(end);
  }

  /** Returns {@code 10.0.1.6:80}, {@code [fd00::6]:80}, {@code *:80} or {@code 10.0.1.6}. */
  static String address(End end) {
    String address = end.address().isEmpty() ? "*" : end.address();
    return end.port() == 0 ? address : HostAndPort.join(address, end.port());
  }

  /** Removes the task's ID of 25 characters from a name, unless the whole name is wanted. */
  static String name(@Nullable String name, boolean whole) {
    if (name == null) {
      return "";
    }
    return whole ? name : name.replaceFirst("\\.[0-9a-z]{25}$", "");
  }

  /** Returns the time of day in this machine's zone. */
  static String time(long unixMicros) {
    return TIME.format(Instant.ofEpochMilli(unixMicros / 1000).atZone(ZoneId.systemDefault()));
  }

  /** Formats a duration: {@code 350ms}, {@code 12s}, {@code 5m}, {@code 3h}, {@code 9d}. */
  static String duration(long millis) {
    long seconds = millis / 1000;
    if (seconds < 1) {
      return millis + "ms";
    }
    if (seconds < 120) {
      return seconds + "s";
    }
    if (seconds < 7200) {
      return seconds / 60 + "m";
    }
    return seconds < 172_800 ? seconds / 3600 + "h" : seconds / 86_400 + "d";
  }
}
