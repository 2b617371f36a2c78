package io.meshd.cli.stack;

import java.util.regex.Pattern;

/** Recognizes the errors of Docker's stack client that {@code --compose} would not have. */
final class ComposeHint {
  static final String TEXT =
      "If this project is written for `docker compose up`, deploy it with --compose.";

  /**
   * Keys and forms that only Compose knows, a service with {@code build} alone, variables that are
   * in {@code .env}, and a file that only Compose finds by its name.
   */
  private static final Pattern DIALECT =
      Pattern.compile(
          "additional propert|must be an? |unsupported Compose file version"
              + "|contains unsupported options|invalid image reference|required variable"
              + "|does not match format|error\\(s\\) decoding|specify a Compose file",
          Pattern.CASE_INSENSITIVE);

  private ComposeHint() {}

  static boolean helps(String errors) {
    return DIALECT.matcher(errors).find();
  }
}
