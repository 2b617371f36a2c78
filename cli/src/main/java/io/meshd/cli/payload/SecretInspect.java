package io.meshd.cli.payload;

import io.meshd.api.Paths;
import io.meshd.api.Secrets;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

@Command(description = "Display detailed information on one or more secrets")
public final class SecretInspect extends PayloadInspect {
  public SecretInspect() {
    super(Paths.SECRETS);
  }

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "[OPTIONS] SECRET [SECRET...]");
  }

  /** The driver is always empty: meshd has the content itself. */
  @Override
  String text(Secrets.Secret secret) {
    return """
    ID:              %s
    Name:              %s
    %sDriver:           \s
    Created at:        %s
    Updated at:        %s
    """
        .formatted(
            secret.id(),
            secret.spec().name(),
            HumanText.labelLines(secret.spec().labels()),
            HumanText.prettyTime(secret.createdAt()),
            HumanText.prettyTime(secret.updatedAt()));
  }
}
