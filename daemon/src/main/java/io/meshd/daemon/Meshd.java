package io.meshd.daemon;

import ch.qos.logback.classic.Level;
import io.meshd.api.PlainText;
import io.meshd.api.Signals;
import io.meshd.daemon.host.linux.MissingPrivilege;
import io.meshd.daemon.host.log.Logging;
import io.meshd.daemon.host.systemd.EarlyTarget;
import io.meshd.daemon.host.systemd.Journal;
import io.meshd.daemon.host.systemd.ServiceManager;
import io.meshd.daemon.host.systemd.Watchdog;
import io.meshd.daemon.node.HeapTrimmer;
import io.meshd.daemon.node.Node;
import io.meshd.daemon.node.NodeShutdown;
import io.meshd.daemon.node.config.ConfigReader;
import io.meshd.daemon.node.config.DataDirLock;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.node.config.StartupChecks;
import io.meshd.daemon.node.config.StartupException;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.thread.Failures;
import io.meshd.dataplane.sys.thread.Scheduling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The daemon's start and end. A failed start prints one sentence on standard error and exits with
 * code 1. SIGTERM and SIGINT stop the daemon and leave tasks running; so does SIGHUP, which also
 * says that another meshd follows at once.
 */
public final class Meshd {
  static {
    Logging.prepare();
    // Only the cluster's own root is trusted; the JDK's would be read at every start.
    System.setProperty("javax.net.ssl.trustStore", "NONE");
    // No listener needs the name, and the JDK refuses one with an underscore, such as a service's.
    System.setProperty("jdk.tls.server.disableExtensions", "server_name");
  }

  private static final Logger LOG = LoggerFactory.getLogger(Meshd.class);

  /** Pause before a failed start exits: the service manager starts meshd again at once. */
  private static final Duration AFTER_FAILURE = Duration.ofSeconds(1);

  private static final Duration ADDRESS_POLL = Duration.ofMillis(500);

  private Meshd() {}

  public static void main(String[] arguments) {
    try {
      ConfigReader reader = new ConfigReader();
      Optional<String> answer = reader.answer(arguments);
      if (answer.isPresent()) {
        System.out.print(answer.get());
        return;
      }
      MeshdConfig config = reader.read(warning -> LOG.warn("{}", warning), arguments);
      if (reader.stopsTasks(arguments)) {
        System.exit(NodeShutdown.stopTasks(config) ? 0 : 1);
      }
      run(config);
    } catch (StartupException e) {
      printFailure(PlainText.lines("meshd: " + e.getMessage()));
      if (ServiceManager.of(System.getenv(), ProcessHandle.current().pid()).isPresent()) {
        LockSupport.parkNanos(AFTER_FAILURE.toNanos());
      }
      System.exit(1);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Prints why meshd cannot start; for the journal with the priority of an error. */
  private static void printFailure(String sentence) {
    if (Journal.isStandardError(System.getenv())) {
      System.err.print(Journal.marked(Journal.Priority.ERROR, sentence));
    } else {
      System.err.println(sentence);
    }
  }

  private static void run(MeshdConfig config) throws StartupException, InterruptedException {
    long begun = System.nanoTime();
    // Linking the system calls takes longest of all that forwarding needs: do it in parallel.
    Thread.ofPlatform().daemon().name("system-calls").start(Libc::link);
    nameProcess();
    Scheduling.enlargeSessionShare();
    setLogLevel(config.logLevel());
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, error) -> Failures.record("thread " + thread.getName(), error));
    StartupChecks checks = StartupChecks.ofThisMachine();
    checks.checkMachine();
    StartupChecks.checkSocket(config.socket());
    logMissingPrivileges();
    DataDirLock lock = DataDirLock.take(config.dataDir());
    createRunDir(config.runDir());
    HeapTrimmer.start();
    Node node = new Node(config);
    try {
      node.start(() -> EarlyTarget.reach(System.getenv()));
    } catch (IOException e) {
      node.close();
      throw new StartupException(String.valueOf(e.getMessage()));
    }
    ServiceManager manager = ServiceManager.of(System.getenv(), ProcessHandle.current().pid());
    Watchdog.start(manager, node::parts);
    CountDownLatch ended = new CountDownLatch(1);
    AtomicBoolean successorFollows = new AtomicBoolean();
    exitOnHangUp(successorFollows);
    Runtime.getRuntime()
        .addShutdownHook(
            Thread.ofPlatform()
                .name("shutdown")
                .unstarted(
                    () -> {
                      LOG.info("stopping; tasks keep running");
                      manager.stopping("stopping; tasks keep running");
                      node.windDown(successorFollows.get());
                      node.close();
                      release(lock);
                      ended.countDown();
                    }));
    LOG.info("ready in {} ms", (System.nanoTime() - begun) / 1_000_000);
    awaitAddresses(node, manager, "API listening on " + config.socket());
    ended.await();
  }

  /** Comes before the first private file, which would close the directory to the socket's group. */
  private static void createRunDir(Path runDir) {
    try {
      Files.createDirectories(runDir);
    } catch (IOException e) {
      LOG.warn("cannot create the run-dir {}: {}", runDir, e.toString());
    }
  }

  private static void exitOnHangUp(AtomicBoolean successorFollows) {
    try {
      var _ =
          Signals.handle(
              "HUP",
              () -> {
                successorFollows.set(true);
                System.exit(0);
              });
    } catch (ReflectiveOperationException e) {
      LOG.warn(
          "cannot install the SIGHUP handler, so SIGHUP will stop meshd like SIGTERM: {}",
          String.valueOf(e.getCause()));
    }
  }

  /**
   * Reports readiness, even without the node's addresses: Docker's start waits for that. Then shows
   * the missing ones as the service's status, until all have appeared.
   */
  private static void awaitAddresses(Node node, ServiceManager manager, String usual)
      throws StartupException, InterruptedException {
    List<String> awaited = node.awaited();
    manager.ready(awaited.isEmpty() ? usual : String.join("; ", awaited));
    while (!awaited.isEmpty()) {
      Thread.sleep(ADDRESS_POLL);
      try {
        node.checkAddress();
      } catch (IOException | RuntimeException e) {
        throw new StartupException(e instanceof IOException ? "" + e.getMessage() : e.toString());
      }
      List<String> now = node.awaited();
      if (!now.equals(awaited)) {
        manager.status(now.isEmpty() ? usual : String.join("; ", now));
      }
      awaited = now;
    }
  }

  /** Logs the missing privileges once; {@code meshctl doctor} shows them too. */
  private static void logMissingPrivileges() {
    try {
      MissingPrivilege.all().forEach(missing -> LOG.info("{}", missing));
    } catch (IOException e) {
      LOG.warn("cannot check the daemon's privileges: {}", e.getMessage());
    }
  }

  /** Renames the process, so that tools that list sockets and processes show meshd, not java. */
  private static void nameProcess() {
    try {
      Files.writeString(Path.of("/proc/self/comm"), "meshd");
    } catch (IOException e) {
      LOG.debug("cannot set the process name", e);
    }
  }

  private static void setLogLevel(MeshdConfig.LogLevel level) {
    if (LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)
        instanceof ch.qos.logback.classic.Logger root) {
      root.setLevel(Level.toLevel(level.name()));
    }
  }

  private static void release(DataDirLock lock) {
    try {
      lock.close();
    } catch (IOException e) {
      LOG.debug("cannot close the lock file; the kernel releases the lock on exit", e);
    }
  }
}
