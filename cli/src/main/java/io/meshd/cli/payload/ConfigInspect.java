package io.meshd.cli.payload;

import io.meshd.api.Paths;
import io.meshd.api.Secrets;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Arguments;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Objects;
import picocli.CommandLine.Command;

@Command(description = "Display detailed information on one or more configs")
public final class ConfigInspect extends PayloadInspect {
  public ConfigInspect() {
    super(Paths.CONFIGS);
  }

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "[OPTIONS] CONFIG [CONFIG...]");
  }

  @Override
  public boolean printsFiles() {
    return flags.pretty();
  }

  @Override
  String text(Secrets.Secret config) {
    String data = Objects.requireNonNullElse(config.spec().data(), "");
    return """
    ID:\t\t\t%s
    Name:\t\t\t%s
    %sCreated at:            \t%s
    Updated at:            \t%s
    Data:
    %s
    """
        .formatted(
            config.id(),
            config.spec().name(),
            HumanText.labelLines(config.spec().labels()),
            HumanText.prettyTime(config.createdAt()),
            HumanText.prettyTime(config.updatedAt()),
            new String(Base64.getDecoder().decode(data), StandardCharsets.UTF_8));
  }
}
