package io.meshd.daemon.observe.doctor.host;

import io.meshd.api.FindingCode;
import io.meshd.daemon.host.linux.DescriptorLimit;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Checks how many descriptors the daemon has open and may have (proc_pid_limits(5)). */
public record DescriptorCheck() implements Check {
  private static final long MIN_DESCRIPTORS = 8192;
  private static final int CLOSE_PERCENT = 80;
  private static final String FIX =
      "set LimitNOFILE=1048576 in meshd.service, as the packaged unit does, and restart meshd";

  @Override
  public void run(Notes notes) throws IOException {
    judge(DescriptorLimit.ofThisProcess(), open(), notes);
  }

  private static long open() throws IOException {
    try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
      return descriptors.count();
    }
  }

  static void judge(long limit, long open, Notes notes) {
    if (open > limit / 100 * CLOSE_PERCENT) {
      notes.error(
          FindingCode.DESCRIPTOR_LIMIT,
          "%d of %d file descriptors are in use: new connections will fail soon"
              .formatted(open, limit),
          FIX);
    } else if (limit < MIN_DESCRIPTORS) {
      notes.warning(
          FindingCode.DESCRIPTOR_LIMIT,
          ("meshd is limited to %d file descriptors; each connection to a published port"
                  + " needs two or more")
              .formatted(limit),
          FIX);
    } else {
      notes.ok("%d of %d file descriptors are in use".formatted(open, limit));
    }
  }
}
