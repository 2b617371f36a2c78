package io.meshd.daemon.rest.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.http.ApiException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class NamePatternTest {
  private static boolean found(String value, String text) {
    return new NamePattern(List.of(value)).isFoundIn(text);
  }

  @Test
  void hasSyntaxOfGo() {
    assertTrue(
        found("^(?P<stack>[[:alpha:]]+)_\\pL{3}\\.[0-9a-z]{25}$", "a_web." + "x".repeat(25)));
    assertTrue(found("(?i)^WEB", "web"));
    assertFalse(found("(?=w)web", "web"));
    assertTrue(found("a[", "a["));
  }

  @Test
  void doesNotBacktrack() {
    assertFalse(found("^(a|aa)+(.*a){30}$", "a".repeat(200) + "-"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "(((){1000}){1000}){1000}x",
        "((a{1,99}){0,99}){99,}",
        "a{200}\\Q\\E{200}\\Q\\E{200}",
        "a{200}(?s){200}(?s){200}",
        "(?i)\u1c80",
        "(?s-m)(?si:[a-\\x{1fff}])"
      })
  void refusesExpressionsThatWouldNeverCompile(String value) {
    assertEquals(400, assertThrows(ApiException.class, () -> found(value, "web")).status());
  }

  @Test
  void limitsSumOfExpressionsButNotPlainNames() {
    assertThrows(ApiException.class, () -> new NamePattern(Collections.nCopies(30, "a{200}")));
    assertTrue(new NamePattern(Collections.nCopies(9999, "web-1")).isFoundIn("my-web-1"));
  }

  /** With three quarters of the daemon's stack (meshd.options). */
  @Test
  void largestExpressionsFitIntoTheStack() throws Exception {
    int half = NamePattern.MAX_SIZE / 2 - 10;
    List<String> deep =
        List.of(
            "(".repeat(half) + ")".repeat(half),
            "^".repeat(2 * half),
            "a?".repeat(half),
            "(a|".repeat(half / 2) + ")".repeat(half / 2),
            "(".repeat(half / 3 * 2) + ")*".repeat(half / 3 * 2),
            "a{0," + half / 2 + "}");
    FutureTask<Boolean> all =
        new FutureTask<>(() -> deep.stream().allMatch(value -> found(value, "aaa")));
    Thread.ofPlatform().stackSize(384 << 10).start(all);
    assertTrue(all.get());
  }
}
