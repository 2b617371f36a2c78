package io.meshd.cli.http;

import io.meshd.api.http.UnixHttp;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.UserEnvironment;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * One process of the user's ssh, which forwards meshd's socket into a private directory. It runs no
 * command on the node. Its prompts go to the terminal, and its messages to standard error.
 */
public final class SshTunnel implements AutoCloseable {
  public static final String SCHEME = "ssh://";

  /**
   * Starts a watcher, and becomes ssh. The watcher waits for the end of a pipe from meshctl, which
   * SIGKILL causes too, and has its own session to outlive a signal to the process group. ssh must
   * stay in that group to read a password, so it ignores the keyboard's signals.
   */
  private static final String LAUNCHER =
      """
      trap '' INT QUIT
      exec 3<&0 </dev/null
      $(command -v setsid) /bin/sh -c 'read -r _; kill "$1"; rm -rf "$2"' - $$ "$1" \
        <&3 >/dev/null 2>&1 &
      shift
      exec ssh "$@" 3<&-
      """;

  /** These override the user's configuration. */
  private static final List<String> OPTIONS =
      List.of(
          "-N",
          "-T",
          "-oRemoteCommand=none",
          "-oPermitLocalCommand=no",
          // A shared or background process would keep the forwarding after meshctl has exited.
          "-oControlPath=none",
          "-oForkAfterAuthentication=no",
          // Clearing the configured forwardings would clear ours too, and their ports may be taken.
          "-oClearAllForwardings=no",
          "-oExitOnForwardFailure=no",
          // A silent link ends after a minute, as over TCP.
          "-oServerAliveInterval=15",
          "-oServerAliveCountMax=3");

  /** Set by the shells' completion, which must neither prompt nor wait long. */
  private static final String COMPLETING = "MESHD_COMPLETING";

  private static final int NOT_FOUND = 127;
  private static final Duration POLL = Duration.ofMillis(10);

  /** Time for a command to notice a lost connection by itself, and to print what it has. */
  private static final Duration LOSS_GRACE = Duration.ofSeconds(2);

  private final String url;
  private final SshAddress address;
  private final Path socket;
  private final Process ssh;
  private volatile boolean closed;

  private SshTunnel(String url) throws IOException {
    this.url = url;
    address = SshAddress.parse(url);
    Path directory = Files.createTempDirectory(TempDirectory.find(), "meshctl-ssh");
    socket = directory.resolve("s");
    List<String> line = new ArrayList<>(List.of("/bin/sh", "-c", LAUNCHER, "sh", "" + directory));
    line.addAll(OPTIONS);
    if (System.getenv(COMPLETING) != null) {
      line.addAll(List.of("-oBatchMode=yes", "-oConnectTimeout=3"));
    }
    line.addAll(List.of("-L", socket + ":" + address.socket()));
    line.addAll(address.destination());
    ProcessBuilder builder = new ProcessBuilder(line);
    UserEnvironment.restore(builder.environment());
    ssh = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
  }

  /**
   * Logs in, and returns when meshd has responded.
   *
   * @param lost gets the error, on another thread, if ssh exits and the tunnel is not closed soon
   *     afterwards. Commands that retry or listen would otherwise go on for ever
   */
  public static SshTunnel open(String url, Consumer<String> lost) {
    SshTunnel tunnel;
    try {
      tunnel = new SshTunnel(url);
    } catch (IOException e) {
      throw new Failure("cannot start ssh with a socket in the temporary directory: " + e);
    }
    Thread interrupted = new Thread(tunnel::abortLogin);
    Runtime.getRuntime().addShutdownHook(interrupted);
    try {
      tunnel.awaitDaemon();
    } catch (Failure e) {
      tunnel.close();
      throw e;
    } finally {
      try {
        Runtime.getRuntime().removeShutdownHook(interrupted);
      } catch (IllegalStateException _) {
        // The hook is running.
      }
    }
    Thread.ofPlatform().daemon().name("ssh").start(() -> tunnel.watch(lost));
    return tunnel;
  }

  /** A prompt has turned the terminal's echo off, which ssh must undo before the shell goes on. */
  private void abortLogin() {
    close();
    ssh.onExit().completeOnTimeout(ssh, 2, TimeUnit.SECONDS).join();
  }

  String url() {
    return url;
  }

  Path socket() {
    return socket;
  }

  /** Has no time limit, because the user may be typing a password. */
  private void awaitDaemon() {
    // ssh closes its standard output when it has set up its forwardings, or has failed to.
    Thread reader = Thread.ofPlatform().daemon().name("ssh-output").start(this::discardOutput);
    while (true) {
      boolean last = !reader.isAlive() || !ssh.isAlive();
      if (Files.exists(socket) && responds()) {
        return;
      }
      if (last) {
        throw failure("ssh has not created the socket " + socket + ": see its message above");
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
  }

  private void discardOutput() {
    try {
      ssh.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (IOException _) {
      // ssh has exited.
    }
  }

  /** False while ssh does not listen. Any HTTP status will do: the command reports a refusal. */
  private boolean responds() {
    UnixHttp http = new UnixHttp(socket, ServiceSetting.USER_AGENT);
    try (UnixHttp.Answer _ = http.send("GET", "/_ping", null, false)) {
      return true;
    } catch (ConnectException _) {
      return false;
    } catch (IOException _) {
      // sshd gives the same reason for all three causes. A command to tell them apart would need a
      // second login, and would start the forced command of a restricted key.
      throw failure(
          """
          the login has succeeded, but sshd cannot open %s. Log in with `%s`, and run `meshctl -H unix://%1$s version`:
            - If meshd is missing or not running, start it, or name another node.
            - If permission is denied, add the user to the group meshd, which is equivalent to root.
            - If it works, sshd forbids forwarding: see AllowStreamLocalForwarding, AllowTcpForwarding, PermitOpen and DisableForwarding in sshd_config, and the key's options in authorized_keys.\
          """
              .formatted(address.socket(), address.login()));
    }
  }

  /** {@code whileRunning}: the reason, unless ssh has exited or is just exiting. */
  private Failure failure(String whileRunning) {
    boolean runs = ssh.onExit().completeOnTimeout(ssh, 1, TimeUnit.SECONDS).join().isAlive();
    String reason;
    if (runs) {
      reason = whileRunning;
    } else if (ssh.exitValue() == NOT_FOUND) {
      reason = "ssh is not in PATH: install OpenSSH 8.7 or later (the package openssh-client)";
    } else {
      reason =
          "ssh has failed: check that `%s` logs in. If many commands log in concurrently, raise MaxStartups in sshd_config"
              .formatted(address.login());
    }
    return new Failure("Cannot connect to the meshd daemon at %s: %s".formatted(url, reason));
  }

  private void watch(Consumer<String> lost) {
    try {
      ssh.waitFor();
      Thread.sleep(LOSS_GRACE);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    if (!closed) {
      lost.accept(
          "the connection to %s was lost. Changes that the cluster has accepted stay in effect: check them before you repeat the command"
              .formatted(url));
    }
  }

  /** Cleans up without the watcher, which may end together with meshctl's container. */
  @Override
  public void close() {
    closed = true;
    ssh.destroy();
    try {
      Files.deleteIfExists(socket);
      Files.deleteIfExists(socket.getParent());
    } catch (IOException _) {
      // The watcher tries too.
    }
  }
}
