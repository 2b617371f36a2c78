package io.meshd.cli.payload;

import io.meshd.api.Paths;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

@Command(description = "List configs")
public final class ConfigList extends PayloadList {
  public ConfigList() {
    super(
        Paths.CONFIGS,
        "{{.ID}}\t{{.Name}}\t{{.CreatedAt}}\t{{.UpdatedAt}}",
        "*config.configContext");
  }

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }
}
