package io.meshd.daemon.network.floating;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Frames from the link of a floating address, and the claims in them and in gossip. */
@Tag("network-input")
class NeighborFramesFuzzTest {
  private static final String MAC = "02:00:00:00:00:01";
  private static final NeighborFrames IPV4 = new NeighborFrames("192.0.2.9", "192.0.2.1", MAC);
  private static final NeighborFrames IPV6 = new NeighborFrames("fd00::9", "fd00::1", MAC);
  private static final Claim OWN = new Claim(Claim.Role.STANDBY, 0, MAC, null);

  static Stream<byte[]> seeds() {
    return Stream.of(
        IPV4.probe(),
        IPV4.announcement(),
        IPV6.probe(),
        IPV6.announcement(),
        IPV4.message("meshd 192.0.2.9 n2 true HOLDING 2 02:00:00:00:00:02"),
        IPV4.message("meshd 192.0.2.9 n2 false STANDBY 0 02:00:00:00:00:02 " + MAC));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readsOrIgnores(byte[] frame) {
    for (NeighborFrames frames : List.of(IPV4, IPV6)) {
      String claimant = frames.claimant(frame);
      if (claimant != null) {
        var _ = frames.poll(claimant);
      }
    }
    if (frame.length < NeighborFrames.PAYLOAD + Integer.BYTES) {
      return; // the socket's filter drops it
    }
    Candidates candidates = new Candidates("192.0.2.9", "n1");
    candidates.tick(new Contact(Set.of("n2"), 2), List.of(NeighborFrames.text(frame)));
    var _ = candidates.message(OWN, 0);
    for (Claim claim : candidates.claims(Map.of(), 1).values()) {
      assertEquals(claim, Claim.parse(claim.text()));
    }
  }
}
