package io.meshd.daemon.tasks.container;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EngineErrorsTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "invalid environment variable: =hush",
        "container init: environment variable value can't contain null(\\x00): \"A=a\nhush\"",
        "mount //a/b:/c, data: username=ann,pass=hush,vers=3: permission denied",
        "mount //a/b:/c, data: username=ann,password=a hush: b,vers=3: no such device",
        "mount //a/b:/c, flags: 0x1, data: password=a,,hush: no such device",
        "mount //a/b:/c, data: user=ann%hush: no such device",
        "mount //ann:hush@a/b:/c: no such device",
        "plugin: cannot log in with password=a,,hush",
        "parse \"http://ann:hush/hush@hush@logs.example/push\": invalid port",
        "Post \"https://ann:hush@logs.example/push\": no such host",
        "Get \"https://auth.example/token?account=hush&scope=pull\": unauthorized"
      })
  void hidesWhatTheEngineQuotes(String error) {
    String shown = EngineErrors.withoutSecrets(error);
    assertFalse(shown.contains("hush"), shown);
  }

  @Test
  void keepsTheRestOfTheError() {
    assertEquals(
        "mount :/a:/b, data: ********: no such device",
        EngineErrors.withoutSecrets(
            "mount :/a:/b, data: addr=10.0.0.1,secret=hu:sh=: no such device"));
    String nfs = "mount :/a:/b, data: addr=10.0.0.1,nfsvers=4: connection refused";
    assertEquals(nfs, EngineErrors.withoutSecrets(nfs));
    String pull =
        "Get \"https://registry.example/v2/app/manifests/sha256:0a\": not found: app@sha256:0a";
    assertEquals(pull, EngineErrors.withoutSecrets(pull));
  }
}
