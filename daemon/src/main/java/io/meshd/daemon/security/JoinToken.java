package io.meshd.daemon.security;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The secret for joining a cluster, {@code SWMTKN-1-DIGEST-SECRET} as Swarm's. By the digest
 * (SHA-256 of the root certificate's DER, base 36, 50 characters) the new node recognises the
 * manager. By the secret (25 characters) the manager accepts the node, in the secret's role.
 */
public record JoinToken(String digest, String secret) {
  private static final Pattern FORM = Pattern.compile("SWMTKN-1-([0-9a-z]{50})-([0-9a-z]{25})");
  private static final SecureRandom RANDOM = new SecureRandom();

  /** Creates a token for the cluster with this root, with a new secret of 128 bits. */
  public static JoinToken create(X509Certificate root) {
    byte[] secret = new byte[16];
    RANDOM.nextBytes(secret);
    return new JoinToken(digestOf(root), base36(secret, 25));
  }

  /**
   * @throws IllegalArgumentException {@code invalid join token}
   */
  public static JoinToken parse(String text) {
    Matcher match = FORM.matcher(text);
    if (!match.matches()) {
      throw new IllegalArgumentException("invalid join token");
    }
    return new JoinToken(match.group(1), match.group(2));
  }

  /** The digest part of a token for this root. */
  static String digestOf(X509Certificate root) {
    try {
      return base36(MessageDigest.getInstance("SHA-256").digest(root.getEncoded()), 50);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot compute the digest of the root CA certificate", e);
    }
  }

  /** Compares in constant time, which tells an attacker nothing. */
  public boolean sameAs(String token) {
    return MessageDigest.isEqual(
        toString().getBytes(StandardCharsets.UTF_8), token.getBytes(StandardCharsets.UTF_8));
  }

  private static String base36(byte[] number, int length) {
    String digits = new BigInteger(1, number).toString(36);
    return "0".repeat(length - digits.length()) + digits;
  }

  @Override
  public String toString() {
    return "SWMTKN-1-" + digest + "-" + secret;
  }
}
