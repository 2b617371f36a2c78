package io.meshd.cli.swarm;

import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.Swarm;
import io.meshd.cli.command.WaitClock;
import io.meshd.cli.http.ApiClient;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Waits until every node has a certificate of the new root CA and trusts no other. Prints the
 * progress at each change. Ctrl-C ends the waiting, not the rotation.
 */
final class CaRotationProgress {
  private final ApiClient api;
  private final @Nullable PrintStream out;
  private String printed = "";

  /** Prints to {@code out}, or nothing if that is null. */
  CaRotationProgress(ApiClient api, @Nullable PrintStream out) {
    this.api = api;
    this.out = out;
  }

  void await(WaitClock clock) {
    var _ = clock.until(Duration.ZERO, this::poll);
  }

  /** Prints the progress if it changed. Returns whether the rotation is complete. */
  private boolean poll() {
    Swarm.SwarmInspect swarm = api.get(Paths.SWARM, Swarm.SwarmInspect.class);
    Nodes.TlsInfo wanted = swarm.tlsInfo();
    if (wanted == null) {
      return true;
    }
    List<Nodes.@Nullable TlsInfo> nodes =
        Arrays.stream(api.get(Paths.NODES, Nodes.Node[].class))
            // The rotation does not wait for a node that has left.
            .filter(node -> swarm.rootRotationInProgress() || !node.status().state().equals("down"))
            .map(node -> node.description().tlsInfo())
            .toList();
    long certificates =
        nodes.stream()
            .filter(
                info ->
                    info != null && info.certIssuerPublicKey().equals(wanted.certIssuerPublicKey()))
            .count();
    long roots =
        nodes.stream()
            .filter(info -> info != null && info.trustRoot().equals(wanted.trustRoot()))
            .count();
    print(
        "desired root digest: sha256:%s%n  rotated TLS certificates:  %d/%d nodes%n  rotated CA certificates:   %d/%d nodes%n"
            .formatted(
                digest(wanted.trustRoot()), certificates, nodes.size(), roots, nodes.size()));
    return !swarm.rootRotationInProgress() && certificates == nodes.size() && roots == nodes.size();
  }

  private void print(String now) {
    if (out != null && !now.equals(printed)) {
      out.print(now);
      out.flush();
      printed = now;
    }
  }

  private static String digest(String text) {
    try {
      return HexFormat.of()
          .formatHex(
              MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("SHA-256 is not available in this JVM", e);
    }
  }
}
