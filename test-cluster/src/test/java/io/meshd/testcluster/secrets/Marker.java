package io.meshd.testcluster.secrets;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;

/**
 * A confidential text that a search can recognize.
 *
 * @param node the only node whose tasks use it; empty if it belongs to no task
 */
record Marker(Kind kind, String node, String text) {
  enum Kind {
    SECRET,
    CONFIG,
    LOGIN,
    ENVIRONMENT,
    /** Arguments and the options of drivers. */
    ARGUMENT,
    /** A label of a service. */
    LABEL,
    /** Part of a refused request. */
    REFUSED,
    JOIN_TOKEN,
    UNLOCK_KEY,
    /** A key of gossip or of encrypted networks. */
    CLUSTER_KEY,
    PRIVATE_KEY,
    DASHBOARD_TOKEN
  }

  /** A marker that is one word, also for a parser of JSON or of templates. */
  static Marker of(Kind kind, String node) {
    return new Marker(kind, node, "hush" + kind + node + "hush");
  }

  /** The text, in hex, and as it appears within base64 at each of the three alignments. */
  List<String> forms() {
    byte[] bytes = text.getBytes(UTF_8);
    List<String> forms = new ArrayList<>();
    forms.add(text);
    forms.add(HexFormat.of().formatHex(bytes));
    forms.add(HexFormat.of().withUpperCase().formatHex(bytes));
    for (int skipped = 0; skipped < 3; skipped++) {
      String groups = text.substring(skipped, skipped + (text.length() - skipped) / 3 * 3);
      forms.add(Base64.getEncoder().encodeToString(groups.getBytes(UTF_8)));
      forms.add(Base64.getUrlEncoder().encodeToString(groups.getBytes(UTF_8)));
    }
    return forms;
  }

  boolean isIn(String content) {
    return forms().stream().anyMatch(content::contains);
  }
}
