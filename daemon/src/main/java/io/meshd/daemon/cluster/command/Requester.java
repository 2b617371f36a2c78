package io.meshd.daemon.cluster.command;

import io.meshd.daemon.http.Caller;
import io.meshd.daemon.http.Exchange;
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

  private static final UserNames USERS = new UserNames(Path.of("/etc/passwd"));

  /**
   * The requester of a call, either a user on this node's unix socket or another node. The user ID
   * of a forwarded call is what that node says; the node ID comes from its certificate.
   *
   * @param self this node's ID, empty without a cluster
   */
  public static Requester of(Exchange exchange, String self) {
    Map<String, String> fields = new LinkedHashMap<>();
    switch (exchange.peer()) {
      case Caller.Local local -> {
        fields.put("uid", Integer.toString(local.uid()));
        put(fields, "user", USERS.of(local.uid()));
        put(fields, "node", self);
      }
      case Caller.Remote remote -> {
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

  private static @Nullable String uid(@Nullable String text) {
    return text != null && text.matches("\\d{1,10}") ? text : null;
  }
}
