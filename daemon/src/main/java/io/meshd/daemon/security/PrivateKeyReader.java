package io.meshd.daemon.security;

import java.io.IOException;
import java.io.StringReader;
import java.security.PrivateKey;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/** Reads private keys as other tools write them: PKCS #8 or SEC 1, elliptic curve or RSA. */
final class PrivateKeyReader {
  private PrivateKeyReader() {}

  /**
   * @param text PEM
   * @throws IOException in words when the text has none
   */
  static PrivateKey of(String text) throws IOException {
    try (PEMParser parser = new PEMParser(new StringReader(text))) {
      for (Object each = parser.readObject(); each != null; each = parser.readObject()) {
        JcaPEMKeyConverter converter = new JcaPEMKeyConverter();
        if (each instanceof PEMKeyPair pair) {
          return converter.getKeyPair(pair).getPrivate();
        }
        if (each instanceof PrivateKeyInfo info) {
          return converter.getPrivateKey(info);
        }
      }
    } catch (IOException | RuntimeException e) { // BouncyCastle throws many kinds
      throw new IOException("not a private key: " + e.getMessage(), e);
    } catch (StackOverflowError e) { // BouncyCastle does not limit the nesting of ASN.1
      throw new IOException("not a private key: it is nested too deeply");
    }
    throw new IOException("no unencrypted private key in PEM text");
  }
}
