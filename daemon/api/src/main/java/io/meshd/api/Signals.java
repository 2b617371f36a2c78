package io.meshd.api;

import java.lang.reflect.Proxy;

/**
 * Installs signal handlers for meshd and meshctl. The JDK's only interface to signals is {@code
 * sun.misc.Signal}, called by reflection because the compiler warns about each mention of it.
 */
public final class Signals {
  private Signals() {}

  /** Runs the action on its own thread at each signal, such as HUP; returns the former handler. */
  public static Object handle(String signal, Runnable action) throws ReflectiveOperationException {
    return install(
        signal,
        Proxy.newProxyInstance(
            Signals.class.getClassLoader(),
            new Class<?>[] {Class.forName("sun.misc.SignalHandler")},
            (_, method, _) -> {
              if (method.getName().equals("handle")) {
                action.run();
              }
              return null;
            }));
  }

  /** Installs a handler that {@link #handle} has returned, and returns the one that it replaces. */
  public static Object install(String signal, Object handler) throws ReflectiveOperationException {
    Class<?> type = Class.forName("sun.misc.Signal");
    return type.getMethod("handle", type, Class.forName("sun.misc.SignalHandler"))
        .invoke(null, type.getConstructor(String.class).newInstance(signal), handler);
  }
}
