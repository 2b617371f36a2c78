package io.meshd.dataplane.loop;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class GroPreferenceTest {
  private final GroPreference preference = new GroPreference();
  private long encrypted;
  private long plain;

  private boolean prefersEncryptedAfter(int seconds, long encryptedRate, long plainRate) {
    for (int i = 0; i < seconds; i++) {
      encrypted += encryptedRate;
      plain += plainRate;
      preference.count(encrypted, plain);
    }
    return preference.prefersEncrypted();
  }

  @Test
  void followsTheLoadWithoutFlapping() {
    assertFalse(prefersEncryptedAfter(60, 100, 0));
    assertFalse(prefersEncryptedAfter(60, 10_000, 100_000));
    assertTrue(prefersEncryptedAfter(1, 50_000, 100_000));
    assertTrue(prefersEncryptedAfter(60, 10_000, 100_000));
    assertTrue(prefersEncryptedAfter(60, 0, 0));
    assertTrue(prefersEncryptedAfter(4, 0, 100_000));
    assertFalse(prefersEncryptedAfter(1, 0, 100_000));
  }
}
