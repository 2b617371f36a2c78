package io.meshd.api;

/**
 * The tasks of {@code meshctl service run}. Such a task has its service's name, but a service ID
 * that no service has. So nodes of every version apply the rules that name the service to it, and
 * neither send it the service's traffic nor count it as a replica.
 */
public final class OneOffs {
  /** The beginning of the container labels that only these tasks have. */
  public static final String LABEL_PREFIX = "meshd.one-off.";

  /** The terminal's size at the start, as {@code 24,80}. */
  public static final String CONSOLE_SIZE = LABEL_PREFIX + "console-size";

  /** Neither the ID nor the name of a service can have a colon. */
  private static final String SUFFIX = ":run";

  private OneOffs() {}

  /** The service ID of all one-off tasks of a service, which users see in place of its name. */
  public static String serviceId(String serviceName) {
    return serviceName + SUFFIX;
  }

  public static boolean is(String serviceId) {
    return serviceId.endsWith(SUFFIX);
  }
}
