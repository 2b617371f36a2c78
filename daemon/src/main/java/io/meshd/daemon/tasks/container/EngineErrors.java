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

  /**
   * The options of a failed mount, if they may have a credential. All are hidden, because file
   * systems differ in how a password with a comma or a blank is written.
   */
  private static final Pattern MOUNT_OPTIONS =
      Pattern.compile("(?is)(, data: )(?=.*(?:pass|secret|token|key|user)).*(?=: )");

  /** Such an option in the error of a volume plugin or a log driver. */
  private static final Pattern OPTION =
      Pattern.compile("(?i)((?:pass|passwd|password\\d?|secret|token|key)=)\\S*[^\\s:]");

  /** The user and password of a URL or a share; a password may have a slash or an at sign. */
  private static final Pattern USER_INFO = Pattern.compile("(//)\\S+(?=@)");

  /** The user's name, in the URL of a registry's token server. */
  private static final Pattern ACCOUNT = Pattern.compile("([?&]account=)[^&\"\\s]+");

  /** Bounds the time of the searches, which is quadratic. */
  private static final int MAX_CHARACTERS = 8000;

  private static final String HIDDEN = "$1********";

  private EngineErrors() {}

  /** Says what to do about an error of a container's start whose cause the Engine does not name. */
  static String withFix(String error) {
    return error.contains("conflicts with existing route")
        ? error
            + ": two of the task's networks overlap, usually an overlay and docker_gwbridge."
            + " Give one of them another subnet; `meshctl doctor` has the steps"
        : error;
  }

  static String withoutSecrets(String error) {
    String text =
        VARIABLE
            .matcher(error.substring(0, Math.min(error.length(), MAX_CHARACTERS)))
            .replaceFirst("invalid environment variable: its name is empty, or it has a zero byte");
    text = MOUNT_OPTIONS.matcher(text).replaceFirst(HIDDEN);
    text = OPTION.matcher(text).replaceAll(HIDDEN);
    text = USER_INFO.matcher(text).replaceAll(HIDDEN);
    return ACCOUNT.matcher(text).replaceAll(HIDDEN);
  }
}
