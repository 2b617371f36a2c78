package io.meshd.cli.http;

import io.meshd.api.Paths;
import io.meshd.cli.grammar.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A parsed {@code ssh://[USER@]HOST[:PORT][/SOCKET]}.
 *
 * @param destination the last arguments of ssh. They omit what the URL omits, so that the user's
 *     configuration decides it
 * @param socket the path of meshd's socket on that host
 */
record SshAddress(List<String> destination, String socket) {
  /** No part may look like an option, or have characters that ssh or a ProxyCommand expands. */
  private static final Pattern URL =
      Pattern.compile(
          "ssh://(?:(?<user>\\w[\\w.@+-]*)@)?(?<host>\\w[\\w.+-]*|\\[[0-9a-fA-F:.]+(?:%[\\w.-]+)?])"
              + "(?::(?<port>[1-9][0-9]{0,4}))?(?:/|(?<socket>/[\\w./@+-]+))?");

  static SshAddress parse(String url) {
    Matcher parts = URL.matcher(url);
    if (!parts.matches()
        || (parts.group("port") != null && Integer.parseInt(parts.group("port")) > 0xffff)) {
      // The URL is not repeated, because it may contain a password.
      throw new Failure(
          "unable to parse meshd host: expected ssh://[USER@]HOST[:PORT][/SOCKET] without a"
              + " password, where USER and HOST do not begin with \"-\"; for other names, define a"
              + " Host in ~/.ssh/config");
    }
    List<String> destination = new ArrayList<>();
    if (parts.group("user") != null) {
      destination.addAll(List.of("-l", parts.group("user")));
    }
    if (parts.group("port") != null) {
      destination.addAll(List.of("-p", parts.group("port")));
    }
    destination.add(parts.group("host").replaceAll("[\\[\\]]", ""));
    return new SshAddress(
        destination, Objects.requireNonNullElse(parts.group("socket"), Paths.SOCKET));
  }

  /** The command by which the user logs in to the same account. */
  String login() {
    return "ssh " + String.join(" ", destination);
  }
}
