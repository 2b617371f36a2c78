package io.meshd.daemon.host.linux;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import org.jspecify.annotations.Nullable;

/** Reads and sets kernel parameters. */
public final class Sysctls {
  /** The network's parameters. A thread sees those of its own namespace there. */
  public static final Path NET = Path.of("/proc/sys/net");

  private Sysctls() {}

  /**
   * Writes all parameters, in order, by their path below {@link #NET}.
   *
   * @param netns null for the daemon's own
   * @param values for example {@code ipv4/ip_forward} to {@code 1}
   * @throws LinuxException with every parameter that failed
   */
  public static void apply(@Nullable Path netns, Map<String, String> values) throws IOException {
    List<String> errors = NetworkNamespaces.call(netns, () -> write(values, netns));
    if (!errors.isEmpty()) {
      throw new LinuxException(errors);
    }
  }

  private static List<String> write(Map<String, String> values, @Nullable Path netns) {
    List<String> errors = new ArrayList<>();
    values.forEach(
        (name, value) -> {
          try (FileOutputStream out = new FileOutputStream(NET + "/" + name)) {
            out.write((value + '\n').getBytes(StandardCharsets.US_ASCII));
          } catch (IOException e) {
            errors.add(
                "kernel setting "
                    + name
                    + " = "
                    + value
                    + (netns == null ? "" : " (in " + netns + ")")
                    + ": "
                    + e.getMessage());
          }
        });
    return errors;
  }

  /** Reads a parameter with one number; returns {@code otherwise} if the file does not exist. */
  public static long number(Path file, long otherwise) throws IOException {
    List<Long> numbers = numbers(file);
    return numbers.isEmpty() ? otherwise : numbers.getFirst();
  }

  /** Reads the numbers of a parameter; none if the file does not exist. */
  public static List<Long> numbers(Path file) throws IOException {
    // Not Files.readString, whose first read is of one byte: the kernel answers only one read(2).
    try (Scanner text = new Scanner(file, StandardCharsets.US_ASCII)) {
      return text.tokens().map(Long::valueOf).toList();
    } catch (NoSuchFileException _) {
      return List.of();
    }
  }

  /** The machine's name in this UTS namespace, not the one that a resolver returns. */
  public static String hostname() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException _) {
      return "localhost";
    }
  }
}
