package io.meshd.daemon.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.NodeRole;
import java.io.IOException;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tokens, unlock keys, and PEM with certificates, requests and private keys. An input that begins
 * with a digit is also tried as the DER of a block, so that Base64 does not hide its structure.
 */
@Tag("network-input")
class CredentialsFuzzTest {
  private static final List<String> LABELS =
      List.of(
          "CERTIFICATE", "CERTIFICATE REQUEST", "PRIVATE KEY", "EC PRIVATE KEY", "RSA PRIVATE KEY");
  private static final ClusterCa CA = ClusterCa.create();
  private static final Duration LIFE = Duration.ofDays(1);

  static Stream<byte[]> seeds() throws IOException {
    KeyPair keys = NodeKeys.generate();
    String request = NodeKeys.request(keys);
    X509Certificate node = CA.issue(keys.getPublic(), "n1", NodeRole.WORKER, "cluster", LIFE);
    byte[] sec1 =
        org.bouncycastle.asn1.pkcs.PrivateKeyInfo.getInstance(CA.key().getEncoded())
            .getPrivateKey()
            .getOctets();
    return Stream.of(
            JoinToken.create(CA.root()).toString(),
            UnlockKey.drawn().toString(),
            request,
            CA.keyPem(),
            Pem.of(node) + CA.rootPem(),
            der(0, Pem.content("CERTIFICATE", Pem.of(node))),
            der(1, Pem.request(request)),
            der(2, CA.key().getEncoded()),
            der(3, sec1),
            "-----BEGIN PRIVATE KEY-----\nnot*Base64\n-----END PRIVATE KEY-----\n",
            // The two lines share their dashes.
            "-----BEGIN CERTIFICATE REQUEST-----END CERTIFICATE REQUEST-----",
            // A sequence without an end.
            "10\u0080",
            // Nested sequences, for each of which the parser of ASN.1 recurses.
            "1" + "0\u0080".repeat(8000),
            "2" + "0\u0080".repeat(8000))
        .map(text -> text.getBytes(ISO_8859_1));
  }

  private static String der(int label, byte[] content) {
    return label + new String(content, ISO_8859_1);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readsOrRefuses(byte[] input) throws IOException {
    String text = new String(input, UTF_8);
    readToken(text);
    int label = input.length == 0 ? -1 : input[0] - '0';
    if (label >= 0 && label < LABELS.size()) {
      text = Pem.block(LABELS.get(label), Arrays.copyOfRange(input, 1, input.length));
    }
    readCertificates(text);
    readRequest(text);
    readKey(text);
  }

  private static void readToken(String text) {
    try {
      if (text.startsWith("SWMKEY")) {
        UnlockKey key = UnlockKey.parse(text);
        assertEquals(key, UnlockKey.parse(key.toString()));
      } else {
        assertTrue(JoinToken.parse(text).sameAs(text));
      }
    } catch (IllegalArgumentException refused) {
      assertTrue(Set.of("invalid join token", "invalid key string").contains(refused.getMessage()));
    }
  }

  private static void readCertificates(String text) throws IOException {
    List<X509Certificate> certificates;
    try {
      certificates = Pem.certificates(text);
      var _ = CertifiedNode.of(certificates.getFirst());
    } catch (IOException | CertificateException refused) {
      return;
    }
    for (X509Certificate certificate : certificates) {
      assertEquals(certificate, Pem.certificate(Pem.of(certificate)));
    }
  }

  private static void readRequest(String text) {
    try {
      var _ = CA.sign(text, "n2", NodeRole.WORKER, "cluster", LIFE);
    } catch (IOException refused) {
      assertNotNull(refused.getMessage());
    }
  }

  private static void readKey(String text) {
    try {
      var _ = Pem.privateKey(text);
    } catch (IOException refused) {
      assertNotNull(refused.getMessage());
    }
    try {
      var _ = ClusterCa.given(CA.rootPem(), text);
    } catch (IOException refused) {
      assertNotNull(refused.getMessage());
    }
  }
}
