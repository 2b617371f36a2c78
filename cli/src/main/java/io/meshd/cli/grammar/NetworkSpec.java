package io.meshd.cli.grammar;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** One {@code --network}: a name or ID, or {@code name=N,alias=A,driver-opt=K=V}. */
public record NetworkSpec(String target, List<String> aliases, Map<String, String> options) {
  public static NetworkSpec parse(String text) {
    if (text.indexOf('=') < 0) {
      return new NetworkSpec(text, List.of(), Map.of());
    }
    String target = "";
    List<String> aliases = new ArrayList<>();
    Map<String, String> options = new TreeMap<>();
    for (String field : CsvFields.of(text)) {
      String[] pair = field.split("=", 2);
      if (pair.length != 2) {
        throw new IllegalArgumentException("invalid field " + field);
      }
      String key = pair[0].trim().toLowerCase(Locale.ROOT);
      switch (key) {
        case "name" -> target = pair[1].trim();
        case "alias" -> aliases.add(pair[1].trim());
        case "driver-opt" -> {
          String[] option = pair[1].split("=", 2);
          if (option.length != 2) {
            throw new IllegalArgumentException("invalid key value pair format in driver options");
          }
          options.put(option[0].trim().toLowerCase(Locale.ROOT), option[1].trim());
        }
        default -> throw new IllegalArgumentException("invalid field key " + key);
      }
    }
    if (target.isEmpty()) {
      throw new IllegalArgumentException("network name/id is not specified");
    }
    return new NetworkSpec(target, List.copyOf(aliases), options);
  }
}
