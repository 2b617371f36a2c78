package io.meshd.cli.grammar;

import java.util.HashMap;
import java.util.Map;

/** The environment as it was before the package's launcher chose a UTF-8 locale for the JVM. */
public final class UserEnvironment {
  /** Set if the launcher changed LC_ALL: "=" and the user's value, or empty if there was none. */
  private static final String SAVED_LOCALE = "MESHD_USER_LC_ALL";

  private UserEnvironment() {}

  public static Map<String, String> get() {
    Map<String, String> environment = new HashMap<>(System.getenv());
    restore(environment);
    return environment;
  }

  /** Undoes the launcher's change in a copy of this process's environment. */
  public static void restore(Map<String, String> environment) {
    String saved = environment.remove(SAVED_LOCALE);
    if (saved == null) {
      return;
    }
    if (saved.isEmpty()) {
      environment.remove("LC_ALL");
    } else {
      environment.put("LC_ALL", saved.substring(1));
    }
  }
}
