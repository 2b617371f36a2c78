package io.meshd.api.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;

/**
 * The PEM files of one side.
 *
 * @param ca the CAs whose certificates the other side may present
 * @param cert this side's certificate, followed by those of intermediate CAs
 * @param key its private key
 */
public record TlsFiles(Path ca, Path cert, Path key) {

  /**
   * Reads the files.
   *
   * @throws IOException naming the file that is unreadable, wrong or expired
   */
  public MutualTls load(Instant now) throws IOException {
    List<X509Certificate> authorities = PemFile.read(ca).authorities(now);
    CertifiedKey own = CertifiedKey.of(PemFile.read(cert), PemFile.read(key));
    own.requireValid(now);
    return new MutualTls(authorities, own);
  }
}
