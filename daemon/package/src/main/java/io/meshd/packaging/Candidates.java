package io.meshd.packaging;

import io.meshd.api.ApiEnum;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Words that shells offer to complete an argument or option, mostly names from the cluster. */
enum Candidates implements ApiEnum {
  SERVICE("meshctl service ls --format '{{.Name}}'"),
  NODE("meshctl node ls --format '{{.Hostname}}'"),
  NETWORK("meshctl network ls --format '{{.Name}}'"),
  SECRET("meshctl secret ls --format '{{.Name}}'"),
  CONFIG("meshctl config ls --format '{{.Name}}'"),
  TASK("meshctl ps --format '{{.Names}}'"),
  ENDPOINT("meshctl endpoint ls --format '{{.Name}}'"),
  ROLE("printf '%s\\n' worker manager"),
  /** Paths, which each shell completes itself. */
  FILE(""),
  NOTHING("");

  /** Shell command that prints the words, one on each line. */
  final String command;

  Candidates(String command) {
    this.command = command;
  }

  /**
   * Returns what completion offers for each argument of a command.
   *
   * @return in the order of the usage line; the last one also for all further arguments
   */
  static List<Candidates> ofArguments(CommandSpec spec) {
    String usage = spec.usageMessage().customSynopsis()[0];
    List<Candidates> all = new ArrayList<>();
    for (String word : usage.replace("[OPTIONS]", "").split(" +", -1)) {
      if (!word.equals(word.toLowerCase(Locale.ROOT)) || word.matches("[(].*|file.*")) {
        all.add(ofArgument(word));
      }
    }
    if (!usage.endsWith("...]")) {
      all.add(NOTHING);
    }
    return all;
  }

  /**
   * @param word from a usage line: {@code SERVICE=REPLICAS}, {@code [NODE...]}, {@code self|NODE}
   */
  private static Candidates ofArgument(String word) {
    return switch (word.replaceFirst("^(\\[|self\\|)", "").split("[^A-Za-z(]", 2)[0]) {
      case "SERVICE", "DESTINATION" -> SERVICE;
      case "NODE" -> NODE;
      case "NETWORK" -> NETWORK;
      case "SECRET" -> SECRET;
      case "CONFIG" -> CONFIG;
      case "CONTAINER", "SOURCE" -> TASK;
      case "ENDPOINT" -> ENDPOINT;
      case "(worker" -> ROLE;
      case "FILE", "file" -> FILE;
      default -> NOTHING;
    };
  }

  static Candidates ofValue(OptionSpec option) {
    if (option.longestName().startsWith("--network")) {
      return NETWORK;
    }
    if (option.longestName().startsWith("--secret")) {
      return SECRET;
    }
    if (option.longestName().startsWith("--config")) {
      return CONFIG;
    }
    boolean file = option.paramLabel().matches("file|pem-file|path");
    return file || option.longestName().equals("--env-file") ? FILE : NOTHING;
  }
}
