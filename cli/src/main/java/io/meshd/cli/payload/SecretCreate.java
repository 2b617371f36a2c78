package io.meshd.cli.payload;

import io.meshd.api.Paths;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

@Command(description = "Create a secret from a file or STDIN as content")
public final class SecretCreate extends PayloadCreate {
  public SecretCreate() {
    super(Paths.SECRETS);
  }

  @Override
  public Arguments rule() {
    return Arguments.exactly(2, "[OPTIONS] SECRET file|-");
  }

  @Override
  public String insteadOfUnsupported() {
    return "leave it out and give the secret's content, from a file or with - from standard input";
  }
}
