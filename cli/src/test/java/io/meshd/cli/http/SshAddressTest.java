package io.meshd.cli.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.cli.grammar.Failure;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SshAddressTest {
  @ParameterizedTest
  @CsvSource({
    "ssh://prod/, ssh prod, /run/meshd/meshd.sock",
    "ssh://ann@corp.example@n1:2222/tmp/s, ssh -l ann@corp.example -p 2222 n1, /tmp/s",
    "ssh://[fe80::1%eth0]:22, ssh -p 22 fe80::1%eth0, /run/meshd/meshd.sock"
  })
  void passesOnlyWhatTheUrlNames(String url, String login, String socket) {
    assertEquals(login, SshAddress.parse(url).login());
    assertEquals(socket, SshAddress.parse(url).socket());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "-V",
        "-v@n1",
        "ann@-v",
        "ann:hunter2@n1",
        "n1:0",
        "n1:65536",
        "n1/a:80",
        "a b"
      })
  void refusesOptionsPasswordsAndInvalidParts(String rest) {
    Failure failure = assertThrows(Failure.class, () -> SshAddress.parse("ssh://" + rest));
    assertFalse(failure.text().contains("hunter2"));
  }
}
