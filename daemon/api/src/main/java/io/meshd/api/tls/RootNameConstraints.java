package io.meshd.api.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.Certificate;
import java.security.cert.PKIXCertPathChecker;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the name constraints of the trusted CAs themselves, as Go does; the JDK enforces only
 * those of intermediate CAs. Like Go, it checks the alternative names, and not the subject.
 */
final class RootNameConstraints extends PKIXCertPathChecker {
  private static final String EXTENSION = "2.5.29.30";

  /** E-mail addresses, DNS names, URIs and IP addresses (RFC 5280, section 4.2.1.6). */
  private static final Set<Integer> NAME_TYPES = Set.of(1, 2, 6, 7);

  private final List<X509Certificate> authorities;

  /** The issuers of the path's first certificate; null before it. */
  private @Nullable List<X509Certificate> roots;

  RootNameConstraints(List<X509Certificate> authorities) {
    this.authorities = authorities;
  }

  @Override
  public void init(boolean forward) {
    roots = null;
  }

  @Override
  public boolean isForwardCheckingSupported() {
    return false;
  }

  @Override
  public Set<String> getSupportedExtensions() {
    return Set.of();
  }

  @Override
  public void check(Certificate next, Collection<String> unresolved)
      throws CertPathValidatorException {
    X509Certificate certificate = (X509Certificate) next;
    if (roots == null) {
      roots = authorities.stream().filter(root -> hasIssued(root, certificate)).toList();
    }
    roots = roots.stream().filter(root -> permits(root, certificate)).toList();
    if (roots.isEmpty()) {
      throw new CertPathValidatorException(
          "the CA's name constraints do not permit the certificate's names");
    }
  }

  private static boolean hasIssued(X509Certificate root, X509Certificate certificate) {
    try {
      certificate.verify(root.getPublicKey());
      return root.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
    } catch (GeneralSecurityException _) {
      return false;
    }
  }

  private static boolean permits(X509Certificate root, X509Certificate certificate) {
    if (root.getExtensionValue(EXTENSION) == null) {
      return true;
    }
    try {
      X509CertSelector selector = new X509CertSelector();
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      for (List<?> name : names == null ? List.<List<?>>of() : names) {
        if (name.getFirst() instanceof Integer type && NAME_TYPES.contains(type)) {
          // The JDK cannot parse these two characters in a name.
          selector.addPathToName(type, String.valueOf(name.get(1)).replaceAll("[*_]", "0--0"));
        }
      }
      return selector.match(root);
    } catch (IOException | GeneralSecurityException _) {
      return false;
    }
  }
}
