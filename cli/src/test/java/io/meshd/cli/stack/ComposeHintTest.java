package io.meshd.cli.stack;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With errors of Docker's clients 26 and 28. */
class ComposeHintTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "(root) Additional property name is not allowed",
        "services.a.depends_on must be a list",
        "unsupported Compose file version: 2",
        "Compose file contains unsupported options:",
        "invalid image reference for service a: invalid reference format",
        "Please specify a Compose file (with --compose-file)"
      })
  void followsErrorsOfTheDialect(String error) {
    assertTrue(ComposeHint.helps(error));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "yaml: line 1: did not find expected node content",
        "open /srv/app.env: no such file or directory",
        "Cannot connect to the Docker daemon at unix:///run/none. Is the docker daemon running?"
      })
  void followsNoOtherError(String error) {
    assertFalse(ComposeHint.helps(error));
  }
}
