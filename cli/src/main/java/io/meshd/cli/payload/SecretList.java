package io.meshd.cli.payload;

import io.meshd.api.Paths;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

@Command(description = "List secrets")
public final class SecretList extends PayloadList {
  public SecretList() {
    super(
        Paths.SECRETS,
        "{{.ID}}\t{{.Name}}\t{{.Driver}}\t{{.CreatedAt}}\t{{.UpdatedAt}}",
        "*secret.secretContext");
  }

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }
}
