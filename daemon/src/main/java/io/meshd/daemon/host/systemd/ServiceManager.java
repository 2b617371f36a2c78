package io.meshd.daemon.host.systemd;

import io.meshd.dataplane.sys.socket.UnixDatagram;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies the service manager as sd_notify(3) does: assignments in a datagram to the unix socket
 * that the environment names. Without such a socket it does nothing. Errors are only logged.
 */
public final class ServiceManager {
  private static final Logger LOG = LoggerFactory.getLogger(ServiceManager.class);

  private final @Nullable String socket;
  private final @Nullable Duration watchdog;

  private ServiceManager(@Nullable String socket, @Nullable Duration watchdog) {
    this.socket = socket;
    this.watchdog = watchdog;
  }

  /**
   * @param environment NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID are read, if set
   *     (sd_watchdog_enabled(3))
   * @param pid this process's own
   */
  public static ServiceManager of(Map<String, String> environment, long pid) {
    String socket = environment.get("NOTIFY_SOCKET");
    String micros = environment.getOrDefault("WATCHDOG_USEC", "");
    boolean ours = environment.getOrDefault("WATCHDOG_PID", "" + pid).equals("" + pid);
    Duration watchdog = null;
    if (ours && micros.matches("[1-9][0-9]{0,17}")) {
      watchdog = Duration.ofNanos(1000 * Long.parseLong(micros));
    }
    return new ServiceManager(socket == null || socket.isEmpty() ? null : socket, watchdog);
  }

  /** Whether a service manager has started this process. */
  public boolean isPresent() {
    return socket != null;
  }

  /** The silence after which the service manager kills this process, if it watches it. */
  public Optional<Duration> watchdog() {
    return socket == null ? Optional.empty() : Optional.ofNullable(watchdog);
  }

  /** Reports that the start is complete. */
  public void ready(String status) {
    notify("READY=1\nSTATUS=" + line(status));
  }

  /** Replaces the text that {@code systemctl status} shows. */
  public void status(String status) {
    notify("STATUS=" + line(status));
  }

  public void stopping(String status) {
    notify("STOPPING=1\nSTATUS=" + line(status));
  }

  void alive() {
    notify("WATCHDOG=1");
  }

  private void notify(String assignments) {
    if (socket == null) {
      return;
    }
    try {
      UnixDatagram.send(socket, assignments.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      LOG.warn("cannot notify systemd: {}", e.getMessage());
    }
  }

  /** Removes line breaks: each line of a datagram is an assignment. */
  private static String line(String text) {
    return text.replace('\n', ' ');
  }
}
