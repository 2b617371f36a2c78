package io.meshd.cli.command;

import io.meshd.api.Signals;
import java.io.PrintStream;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Handles a signal to this process until it is closed. */
public final class SignalHandler implements AutoCloseable {
  /** SIGINT, from Ctrl-C. */
  private static final String INTERRUPT = "INT";

  /** SIGWINCH: the user's terminal has another size. */
  public static final String WINDOW_CHANGE = "WINCH";

  /**
   * What handled each signal first. Tests run several commands at once in one JVM, which end in any
   * order.
   */
  private static final Map<String, Object> ORIGINAL = new ConcurrentHashMap<>();

  private final String signal;

  /** Runs the action on its own thread at each signal. Does nothing if the JVM has no signals. */
  public SignalHandler(String signal, Runnable action) {
    this.signal = signal;
    try {
      synchronized (ORIGINAL) { // so that no other command's handler passes for the first
        ORIGINAL.putIfAbsent(signal, Signals.handle(signal, action));
      }
    } catch (ReflectiveOperationException e) {
      // The signal does what it did before.
    }
  }

  /**
   * Ends meshctl at Ctrl-C, which is no failure: the operation that it waits for continues.
   *
   * @param progress the command that shows the operation's progress; null to print nothing
   */
  public static SignalHandler leaving(PrintStream out, @Nullable String progress) {
    return new SignalHandler(
        INTERRUPT,
        () -> {
          if (progress != null) {
            // At once, as the command may be printing progress at the same time.
            out.print(
                String.format(
                    "%nOperation continuing in background.%nUse `%s` to check progress.%n",
                    progress));
            out.flush();
          }
          Runtime.getRuntime().halt(0);
        });
  }

  /** Ends meshctl at Ctrl-C with the shell's code for that, because the operation ends too. */
  public static SignalHandler failing(PrintStream err, String advice) {
    return failing(err, () -> advice);
  }

  /**
   * The same after a clean-up, which returns what to print. A second Ctrl-C does not wait for it.
   */
  public static SignalHandler failing(PrintStream err, Supplier<String> cleanUp) {
    AtomicBoolean begun = new AtomicBoolean();
    return new SignalHandler(
        INTERRUPT,
        () -> {
          if (!begun.getAndSet(true)) {
            err.println(System.lineSeparator() + cleanUp.get());
          }
          err.flush();
          Runtime.getRuntime().halt(130);
        });
  }

  @Override
  public void close() {
    Object original = ORIGINAL.get(signal);
    try {
      if (original != null) {
        var _ = Signals.install(signal, original);
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
