package io.meshd.daemon.cluster.command;

import io.meshd.daemon.http.Caller;
import io.meshd.daemon.http.Exchange;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Identifies who requested a change, as fields of the audit line.
 *
 * @param fields in the order of the line
 */
public record Requester(Map<String, String> fields) {

  /** The header of a forwarded call with the user ID on the unix socket of the first node. */
  public static final String USER_HEADER = "X-Meshd-Uid";

  /** The header of a forwarded call with the first node's client of the API over TCP. */
  public static final String CLIENT_HEADER = "X-Meshd-Client";

  private static final UserNames USERS = new UserNames(Path.of("/etc/passwd"));

  /**
   * The requester of a call, either a user of this node or another node. The user of a forwarded
   * call is what that node says; the node ID comes from its certificate.
   *
   * @param self this node's ID, empty without a cluster
   */
  public static Requester of(Exchange exchange, String self) {
    Map<String, String> fields = new LinkedHashMap<>();
    switch (exchange.peer()) {
      case Caller.Unix local -> {
        fields.put("uid", Integer.toString(local.uid()));
        put(fields, "user", USERS.of(local.uid()));
        put(fields, "node", self);
      }
      case Caller.Certified client -> {
        put(fields, client);
        put(fields, "node", self);
      }
      case Caller.Remote remote -> {
        put(fields, client(exchange.header(CLIENT_HEADER)));
        put(fields, "uid", uid(exchange.header(USER_HEADER)));
        put(fields, "node", remote.nodeId());
        put(fields, "role", remote.role());
        put(fields, "address", remote.address());
      }
    }
    return new Requester(fields);
  }

  /** A joining node, which has no certificate yet. */
  public static Requester joining(String address) {
    return new Requester(Map.of("address", address));
  }

  private static void put(Map<String, String> fields, String name, @Nullable String value) {
    if (value != null && !value.isEmpty()) {
      fields.put(name, value);
    }
  }

  private static void put(Map<String, String> fields, Caller.@Nullable Certified client) {
    if (client != null) {
      put(fields, "cert", client.subject());
      put(fields, "serial", client.serial());
      put(fields, "client", client.address());
    }
  }

  /** The headers that tell another node which user of this one has made a call. */
  public static Map<String, String> headers(Caller caller) {
    return switch (caller) {
      case Caller.Unix local -> Map.of(USER_HEADER, Integer.toString(local.uid()));
      case Caller.Certified client -> Map.of(CLIENT_HEADER, header(client));
      case Caller.Remote _ -> Map.of();
    };
  }

  /** The value of {@link #CLIENT_HEADER}: address, serial and the URL-encoded subject. */
  public static String header(Caller.Certified client) {
    String subject = URLEncoder.encode(client.subject(), StandardCharsets.UTF_8);
    return String.join(",", client.address(), client.serial(), subject);
  }

  private static Caller.@Nullable Certified client(@Nullable String header) {
    String[] parts = header == null ? new String[0] : header.split(",", 3);
    try {
      return parts.length < 3
          ? null
          : new Caller.Certified(
              URLDecoder.decode(parts[2], StandardCharsets.UTF_8), parts[1], parts[0]);
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  private static @Nullable String uid(@Nullable String text) {
    return text != null && text.matches("\\d{1,10}") ? text : null;
  }
}
