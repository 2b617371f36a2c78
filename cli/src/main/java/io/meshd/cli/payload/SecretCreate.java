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
    return "omit it and pass the secret's content in a file, or use - to read it from STDIN";
  }
}
