package io.meshd.dataplane.flowcache;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.MacAddress;
import io.meshd.dataplane.flowcache.OfflineNode.Fate;
import io.meshd.dataplane.wire.TestFrames;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The BPF programs cannot encrypt, so they must leave an encrypted network's frames alone. */
@Tag("root")
class EncryptedBypassTest {
  private static final Ipv4Address NODE = Ipv4Address.parse("10.99.0.1");
  private static final Ipv4Address PEER = Ipv4Address.parse("10.99.0.2");
  private static final Address LOCAL = address("10.0.1.3");
  private static final Address REMOTE = address("10.0.1.4");

  private static Address address(String text) {
    Ipv4Address ip = Ipv4Address.parse(text);
    return new Address(ip, new MacAddress(0x0242_0000_0000L | ip.bits()));
  }

  private static byte[] udp(Address from, Address to) {
    return TestFrames.udp(from.mac().bits(), to.mac().bits(), from.ip().bits(), to.ip().bits(), 20);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void kernelSendsAndAcceptsPlaintextOnlyOnUnencryptedNetwork(boolean encrypted) throws Exception {
    try (OfflineNode node = new OfflineNode(NODE.bits(), true)) {
      node.apply(
          new ForwardingSpec.Network(
              "n",
              "n",
              OfflineNode.VNI,
              Ipv4Address.parse("10.0.1.1"),
              null,
              List.of(new ForwardingSpec.LocalPort("0", LOCAL)),
              List.of(new ForwardingSpec.RemoteEndpoint(REMOTE, PEER, false)),
              List.of(PEER),
              false,
              List.of(),
              ForwardingSpec.Preserved.NONE,
              encrypted));

      assertEquals(Fate.SENT_ON, node.fromPort(0, udp(LOCAL, REMOTE)));
      assertEquals(
          encrypted ? Fate.DROPPED : Fate.DELIVERED,
          node.fromUnderlay(PEER.bits(), udp(REMOTE, LOCAL)));
      assertEquals(encrypted ? 2 : 0, node.switched, "frames that the kernel left to meshd");
    }
  }
}
