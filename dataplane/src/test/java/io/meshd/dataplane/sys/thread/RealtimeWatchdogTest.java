package io.meshd.dataplane.sys.thread;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("root")
class RealtimeWatchdogTest {
  /** The JVM loads a generated class whenever it links a method handle. */
  @Test
  void linksNothingOnceItHasItsPriority(@TempDir Path folder) throws IOException {
    Path file = folder.resolve("classes.jfr");
    try (Recording recording = new Recording();
        RealtimeWatchdog watchdog = new RealtimeWatchdog()) {
      recording.enable("jdk.ClassLoad").withoutStackTrace();
      watchdog.watchCurrentThread();
      recording.start();
      LongSupplier cpuTime = Scheduling.cpuTime();
      long end = cpuTime.getAsLong() + Duration.ofSeconds(4).toNanos(); // over 127 checks
      while (cpuTime.getAsLong() < end) {
        watchdog.progress();
      }
      recording.dump(file);
    }
    assertEquals(
        List.of(),
        RecordingFile.readAllEvents(file).stream()
            .filter(
                event ->
                    event.getThread() != null
                        && "rt-watchdog".equals(event.getThread().getJavaName()))
            .map(event -> event.getClass("loadedClass").getName())
            .toList());
  }
}
