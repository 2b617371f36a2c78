package io.meshd.cli;

import io.meshd.api.PlainText;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Escapes control characters in all that is printed as text, except line feeds and tabs, so that no
 * command has to. Bytes are written as they are: logs, exec, and meshctl's own cursor movements.
 */
final class EscapedOutput extends PrintStream {
  EscapedOutput(PrintStream target) {
    super(target, false, StandardCharsets.UTF_8);
  }

  /** In a subclass, println, printf and append call this method. */
  @Override
  public void print(@Nullable String text) {
    super.print(PlainText.lines(String.valueOf(text)));
  }

  @Override
  public void print(@Nullable Object value) {
    print(String.valueOf(value));
  }
}
