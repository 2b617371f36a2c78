package io.meshd.daemon.tasks.engine;

import io.meshd.daemon.http.Exchange;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Withholds a container's exit code from {@code docker run} until its output has been passed on.
 * That output has no end marker, so the client would take a restart of meshd for its end, and exit
 * with the code that it has already.
 */
final class AttachedRuns {
  private static final Pattern CALL = Pattern.compile("/containers/([^/]+)/(attach|wait)");

  /** By container: a latch that opens at the end of its newest attach, while that is relayed. */
  private final Map<String, CountDownLatch> open = new ConcurrentHashMap<>();

  /** Notes the call if it is an attach. Run the result, at least once, when its output is sent. */
  Runnable note(String path) {
    String container = container(path, "attach");
    if (container == null) {
      return () -> {};
    }
    CountDownLatch end = new CountDownLatch(1);
    open.put(container, end);
    return () -> {
      open.remove(container, end);
      end.countDown();
    };
  }

  /**
   * If the call is the wait of {@code docker run} or {@code start}, copies the head of the
   * response, and returns when the rest may follow. Other clients may read the output only after
   * their wait.
   */
  void holdExitCode(Exchange call, InputStream engine, OutputStream client)
      throws IOException, InterruptedException {
    String container = container(call.path(), "wait");
    if (container == null
        || !String.valueOf(call.header("User-Agent")).startsWith("Docker-Client/")
        || !List.of("next-exit", "removed").contains(String.valueOf(call.query("condition")))) {
      return;
    }
    StringBuilder read = new StringBuilder();
    for (int next = engine.read(); next >= 0; next = engine.read()) {
      if (read.append((char) next).indexOf("\r\n\r\n") >= 0) {
        break;
      }
    }
    String head = read.toString();
    client.write(head.getBytes(StandardCharsets.ISO_8859_1));
    CountDownLatch attach = open.get(container);
    if (attach != null && head.startsWith("HTTP/1.1 200 ")) {
      attach.await();
    }
  }

  private static @Nullable String container(String path, String verb) {
    Matcher parts = CALL.matcher(path);
    return parts.matches() && parts.group(2).equals(verb) ? parts.group(1) : null;
  }
}
