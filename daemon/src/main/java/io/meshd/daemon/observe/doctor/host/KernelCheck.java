package io.meshd.daemon.observe.doctor.host;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Warns of Linux 7.0 to 7.1.4, which corrupts UDP GSO batches: tailscale#19777. */
public record KernelCheck(String release) implements Check {
  private static final Pattern VERSION = Pattern.compile("^(\\d+)\\.(\\d+)(?:\\.(\\d+))?");
  private static final int MAJOR = 7;
  private static final int LAST_MINOR = 1;
  private static final int LAST_PATCH = 4;

  @Override
  public void run(Notes notes) {
    if (corruptsGso(release)) {
      notes.warning(
          FindingCode.KERNEL_BUG,
          "Linux %s corrupts segmented UDP datagrams (UDP GSO), which meshd uses to send VXLAN"
              .formatted(release),
          "upgrade to Linux 7.1.5 or later");
    } else {
      notes.ok("Linux " + release);
    }
  }

  private static boolean corruptsGso(String release) {
    Matcher version = VERSION.matcher(release);
    if (!version.find() || Integer.parseInt(version.group(1)) != MAJOR) {
      return false;
    }
    int minor = Integer.parseInt(version.group(2));
    int patch = version.group(3) == null ? 0 : Integer.parseInt(version.group(3));
    return minor < LAST_MINOR || (minor == LAST_MINOR && patch <= LAST_PATCH);
  }
}
