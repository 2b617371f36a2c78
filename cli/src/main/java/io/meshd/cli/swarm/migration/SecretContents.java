package io.meshd.cli.swarm.migration;

import io.meshd.cli.command.PrivateFile;
import io.meshd.cli.command.Terminals;
import io.meshd.cli.grammar.Failure;
import java.io.Console;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The contents of secrets, which Docker does not export: read from a directory with one file per
 * secret, or typed at a terminal.
 */
final class SecretContents {
  private final @Nullable Path folder;

  /** {@code folder}: null to ask. */
  SecretContents(@Nullable Path folder) {
    if (folder != null && !Files.isDirectory(folder)) {
      throw new Failure("--secrets %s: no such directory".formatted(folder));
    }
    this.folder = folder;
  }

  /** Whether the user will be prompted for the contents. */
  boolean asked() {
    return folder == null;
  }

  /**
   * Whether the directory has no file for this secret. The name may come from an untrusted file.
   */
  boolean missing(String name) {
    return folder != null && (name.contains("/") || !Files.isRegularFile(folder.resolve(name)));
  }

  /** The size of a secret that is not missing, in bytes; 1 for one that will be typed. */
  long size(String name) {
    return folder == null ? 1 : folder.resolve(name).toFile().length();
  }

  String reason() {
    return folder == null
        ? "content required: use --secrets with a directory that has a file named after"
            + " the secret"
        : "no file named after the secret in %s".formatted(folder);
  }

  /**
   * @throws Failure with the reason why there is none
   */
  byte[] of(String name) {
    Console console = folder == null && Terminals.isTerminal(0) ? System.console() : null;
    char[] typed = console == null ? null : console.readPassword("Content of secret %s: ", name);
    if (typed != null && typed.length > 0) {
      return new String(typed).getBytes(StandardCharsets.UTF_8);
    }
    if (folder == null || missing(name)) {
      throw new Failure(reason());
    }
    return PrivateFile.read(folder.resolve(name));
  }
}
