package io.meshd.daemon.network.ingress;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
class BufferPoolTest {
  /** Takes buffers until the JVM's memory is used up, and prints how many there were. */
  static final class BufferTaker {
    public static void main(String[] arguments) {
      BufferPool chunks = new BufferPool(100);
      long last = BufferPool.NONE;
      int taken = 0;
      for (long next = chunks.take(); next != BufferPool.NONE; next = chunks.take()) {
        last = next;
        taken++;
      }
      chunks.giveBack(last);
      System.out.println(taken + (chunks.take() == last ? " and again" : ""));
    }
  }

  @Test
  void exhaustedDirectMemoryLowersLimitWithoutError() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:MaxDirectMemorySize=1m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                BufferTaker.class.getName())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals("16 and again", said.lines().toList().getLast());
    assertEquals(0, process.waitFor());
  }
}
