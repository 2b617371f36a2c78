package io.meshd.daemon.tasks.container;

import java.util.regex.Pattern;

/**
 * Removes passwords from the Engine's errors, which become a task's status, and so reach the
 * dashboard, logs and disks.
 */
final class EngineErrors {
  /** The Engine and runc quote the whole variable after these words. */
  private static final Pattern VARIABLE =
      Pattern.compile("(?s)(invalid environment|environment variable (name|value) can't).*");

  /** A failed mount quotes its options, and the Engine hides only the one named password. */
  private static final Pattern OPTION =
      Pattern.compile("(?i)((?:pass|passwd|password\\d?|secret|token|key)=)[^,\\s]*[^,\\s:]");

  /** The user and password of a URL, as in the options of a volume or a log driver. */
  private static final Pattern USER_INFO = Pattern.compile("(://)[^/@\\s]+(?=@)");

  /** The user's name, in the URL of a registry's token server. */
  private static final Pattern ACCOUNT = Pattern.compile("([?&]account=)[^&\"\\s]+");

  private static final String HIDDEN = "$1********";

  private EngineErrors() {}

  static String withoutSecrets(String error) {
    String text =
        VARIABLE
            .matcher(error)
            .replaceFirst("invalid environment variable: its name is empty, or it has a zero byte");
    text = OPTION.matcher(text).replaceAll(HIDDEN);
    text = USER_INFO.matcher(text).replaceAll(HIDDEN);
    return ACCOUNT.matcher(text).replaceAll(HIDDEN);
  }
}
