package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.linux.ToolRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A script for {@code nft -f}, applied as one transaction. */
public record NftScript(String text) {

  /**
   * Replaces a table, or makes it.
   *
   * @param body chains and rules between the braces
   */
  public static NftScript replaceTable(String family, String name, String body) {
    String table = "table " + family + " " + name;
    return new NftScript(
        "add " + table + "\ndelete " + table + "\n" + table + " {\n" + body + "}\n");
  }

  /** Removes a table, if it exists. */
  public static NftScript removeTable(String family, String name) {
    String table = "table " + family + " " + name;
    return new NftScript("add " + table + "\ndelete " + table + "\n");
  }

  /** An anonymous set, which must not be empty. */
  public static String braces(List<?> elements) {
    return elements.stream().map(String::valueOf).collect(Collectors.joining(", ", "{ ", " }"));
  }

  /**
   * Runs the script.
   *
   * @param netns the network namespace by path, or null for the daemon's own
   * @throws LinuxException in nft's words, with the lines that failed
   */
  public void apply(@Nullable Path netns) throws IOException {
    nft(netns, text, "-f", "-");
  }

  /** The tables of a namespace, such as {@code table inet meshd}. */
  static List<String> tables(@Nullable Path netns) throws IOException {
    return nft(netns, "", "list", "tables").lines().map(String::strip).toList();
  }

  /** The lines of {@code nft list chains}: tables, their chains, and each chain's hook. */
  static List<String> chains(@Nullable Path netns) throws IOException {
    return nft(netns, "", "list", "chains").lines().map(String::strip).toList();
  }

  private static String nft(@Nullable Path netns, String input, String... arguments)
      throws IOException {
    List<String> command = new ArrayList<>(NetworkNamespaces.enter(netns));
    command.add(ToolRun.find("nft"));
    command.addAll(List.of(arguments));
    ToolRun run = ToolRun.run(command, input);
    if (run.exit() != 0) {
      List<String> errors = new ArrayList<>();
      for (String line : run.err().lines().toList()) {
        if (!line.isBlank() && !line.strip().matches("[\\^~ ]+")) {
          errors.add("nft: " + line.strip());
        }
      }
      throw new LinuxException(
          errors.isEmpty() ? List.of("nft exited with code " + run.exit()) : errors);
    }
    return run.out();
  }
}
