package io.meshd.api.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The content of a PEM file (RFC 7468). Text outside the blocks is ignored. Every error is an
 * {@link IOException} that names the file, and quotes nothing of a key.
 */
public record PemFile(Path path, String text) {
  private static final int MAX_BYTES = 1 << 20;

  public static PemFile read(Path path) throws IOException {
    String reason;
    try {
      BasicFileAttributes file = Files.readAttributes(path, BasicFileAttributes.class);
      if (file.isRegularFile() && file.size() <= MAX_BYTES) {
        return new PemFile(path, Files.readString(path, StandardCharsets.ISO_8859_1));
      }
      reason = file.isRegularFile() ? "it is larger than 1 MiB" : "it is not a regular file";
    } catch (NoSuchFileException _) {
      reason = "no such file";
    } catch (AccessDeniedException _) {
      reason = "permission denied";
    } catch (IOException e) {
      reason = e instanceof FileSystemException failed ? failed.getReason() : e.getMessage();
    }
    throw new IOException(path + " cannot be read: " + reason);
  }

  /** All certificates, at least one. */
  public List<X509Certificate> certificates() throws IOException {
    List<X509Certificate> all = new ArrayList<>();
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      for (byte[] block : blocks("CERTIFICATE")) {
        all.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(block)));
      }
    } catch (CertificateException e) {
      throw error("has an invalid certificate: " + e.getMessage());
    }
    if (all.isEmpty()) {
      throw error("has no certificate in PEM format");
    }
    return all;
  }

  /**
   * The certificates that are valid at that time, at least one. The JDK itself would trust a CA
   * after its expiry.
   */
  public List<X509Certificate> authorities(Instant now) throws IOException {
    List<X509Certificate> all = certificates();
    List<X509Certificate> valid = all.stream().filter(ca -> whyInvalid(ca, now) == null).toList();
    if (valid.isEmpty()) {
      throw error("has no valid CA: its certificate " + whyInvalid(all.getFirst(), now));
    }
    return valid;
  }

  /** Says when the certificate expired or becomes valid; null if it is valid at that time. */
  static @Nullable String whyInvalid(X509Certificate certificate, Instant now) {
    Instant begin = certificate.getNotBefore().toInstant();
    Instant end = certificate.getNotAfter().toInstant();
    if (now.isBefore(begin)) {
      return "is not valid before " + begin;
    }
    return now.isAfter(end) ? "expired at " + end : null;
  }

  /** The decoded content of each block with that label. */
  List<byte[]> blocks(String label) throws IOException {
    String begin = "-----BEGIN " + label + "-----";
    List<byte[]> blocks = new ArrayList<>();
    int from = text.indexOf(begin);
    while (from >= 0) {
      int to = text.indexOf("-----END " + label + "-----", from + begin.length());
      if (to < 0) {
        throw error("ends in the middle of a block " + label);
      }
      try {
        blocks.add(Base64.getMimeDecoder().decode(text.substring(from + begin.length(), to)));
      } catch (IllegalArgumentException _) {
        throw error("has a block " + label + " that is not valid base64");
      }
      from = text.indexOf(begin, to);
    }
    return blocks;
  }

  IOException error(String predicate) {
    return new IOException(path + " " + predicate);
  }

  /** Leaves out the text, which may be a key. */
  @Override
  public String toString() {
    return path.toString();
  }
}
