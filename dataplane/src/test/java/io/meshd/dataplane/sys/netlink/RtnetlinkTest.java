package io.meshd.dataplane.sys.netlink;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.TestNamespaces;
import io.meshd.dataplane.sys.Errno;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Link, address and route messages, compared with ip(8) in a real namespace. */
@Tag("root")
class RtnetlinkTest {
  private final TestNamespaces namespaces = new TestNamespaces();
  private final String name = namespaces.add("ns");
  private final Path netns = TestNamespaces.path(name);

  @BeforeEach
  void addVeth() {
    TestNamespaces.ip(
        name,
        List.of(
            "link add one address 02:00:00:00:00:01 mtu 1400 type veth peer name two",
            "link set one up",
            "address add 10.9.0.1/24 dev one"));
  }

  @AfterEach
  void deleteNamespace() {
    namespaces.close();
  }

  @Test
  void readsLinkByNameAndByIndex() throws IOException {
    Link one = link("one");
    assertEquals("veth", one.kind());
    assertEquals("02:00:00:00:00:01", one.mac());
    assertEquals(1400, one.mtu());
    assertTrue(one.up());
    assertFalse(one.carrier());
    assertTrue(one.usesArp());
    assertFalse(link("lo").usesArp());
    assertTrue(link("lo").running());

    Link peer =
        NetlinkSocket.call(
            netns, "cannot read", socket -> new LinkMessages(socket).get(one.peer()));
    assertEquals("two", peer.name());
    assertFalse(peer.up());
    assertFalse(peer.running());
  }

  @Test
  void deleteSkipsMissingDevices() throws IOException {
    Link.delete(netns, "none", "one", "two");
    assertTrue(Link.list(netns).stream().noneMatch(link -> link.kind().equals("veth")));
  }

  @Test
  void reportsRefusalThatIsNotIgnored() {
    NetlinkSocket.Changes delete = socket -> new LinkMessages(socket).delete("none");
    IOException e =
        assertThrows(
            IOException.class,
            () ->
                NetlinkSocket.run(
                    netns,
                    "cannot delete",
                    socket -> socket.ignoring(Set.of(Errno.EEXIST), delete)));
    assertEquals("cannot delete in " + netns + ": No such device", e.getMessage());
  }

  @Test
  void nextHopTellsNeighborFromRoutedAddress() throws IOException {
    TestNamespaces.ip(name, List.of("link set two up", "route add 10.8.0.0/24 via 10.9.0.2"));
    int device = link("one").index();
    assertEquals(new RouteMessages.NextHop(device, false), nextHop("10.9.0.7"));
    assertEquals(new RouteMessages.NextHop(device, true), nextHop("10.8.0.7"));
    assertNull(nextHop("10.7.0.7"));
  }

  @Test
  void leasedAddressIsDeprecatedAndRecognized() throws IOException {
    int device = link("one").index();
    IpPrefix leased = IpPrefix.parse("10.9.0.50");
    NetlinkSocket.run(
        netns, "cannot add", socket -> new AddressMessages(socket).lease(device, leased, 600));
    assertTrue(
        TestNamespaces.in(name, "ip", "address", "show", "deprecated").contains("10.9.0.50/32"));
    var own = new AddressMessages.Found(device, IpPrefix.parse("10.9.0.1/24"), false);
    assertEquals(
        Set.of(own, new AddressMessages.Found(device, leased, true)),
        Set.copyOf(addresses(device)));

    NetlinkSocket.run(
        netns, "cannot delete", socket -> new AddressMessages(socket).delete(device, leased));
    assertEquals(List.of(own), addresses(device));
  }

  private Link link(String device) throws IOException {
    return NetlinkSocket.call(netns, "cannot read", socket -> new LinkMessages(socket).get(device));
  }

  private RouteMessages.@Nullable NextHop nextHop(String address) throws IOException {
    return NetlinkSocket.call(
            netns,
            "cannot read",
            socket -> Optional.ofNullable(new RouteMessages(socket).nextHop(address, null)))
        .orElse(null);
  }

  private List<AddressMessages.Found> addresses(int device) throws IOException {
    return NetlinkSocket.call(netns, "cannot read", socket -> new AddressMessages(socket).list())
        .stream()
        .filter(found -> found.device() == device && !found.address().ipv6())
        .toList();
  }
}
