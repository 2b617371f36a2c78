package io.meshd.daemon.docs;

/** Escapes texts of the code for Markdown, also inside a table. */
final class Markdown {
  private Markdown() {}

  static String text(String text) {
    return text.replaceAll("[\\\\|*<]", "\\\\$0");
  }

  static String codeCell(String text) {
    return "`" + text.replace("|", "\\|") + "`";
  }
}
