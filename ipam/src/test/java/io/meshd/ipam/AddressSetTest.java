package io.meshd.ipam;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class AddressSetTest {
  private static boolean contains(String entry, String address) {
    return AddressSet.parse(List.of(entry)).contains(InetAddress.ofLiteral(address));
  }

  @Test
  void mappedAddressesAreIpv4AndFamiliesAreSeparate() {
    assertEquals(
        List.of(true, true, true, false, false, false, true, true),
        List.of(
            contains("::ffff:192.0.2.0/120", "192.0.2.9"),
            contains("192.0.2.9", "::ffff:192.0.2.9"),
            contains("192.0.2.9/24", "192.0.2.0"),
            contains("::/0", "192.0.2.9"),
            contains("0.0.0.0/0", "2001:db8::1"),
            contains("::ffff:192.0.2.9", "192.0.2.8"),
            contains("::/0", "ffff::1"),
            contains("0.0.0.0/0", "255.255.255.255")));
  }

  @Test
  void refusesMalformedEntries() {
    for (String entry :
        List.of("", "web", "10.0.0", "010.0.0.1", "10.0.0.0/33", "::/129", "::/", "fe80::1%1")) {
      assertEquals(
          "\"" + entry + "\" is not an IP address or a CIDR block",
          assertThrows(IllegalArgumentException.class, () -> AddressSet.parse(List.of(entry)))
              .getMessage());
    }
  }

  @Test
  void agreesWithLinearSearchOnRandomBlocks() {
    Random random = new Random(1);
    List<Cidr> ipv4 = new ArrayList<>();
    List<Cidr6> ipv6 = new ArrayList<>();
    List<String> entries = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      ipv4.add(new Cidr(random.nextInt(), 6 + random.nextInt(8)));
      ipv6.add(new Cidr6(new Ipv6(random.nextLong(), 0), 6 + random.nextInt(8)));
      entries.addAll(List.of(ipv4.getLast().toString(), ipv6.getLast().toString()));
    }
    AddressSet set = AddressSet.parse(entries);
    for (int i = 0; i < 2000; i++) {
      int four = random.nextInt();
      Ipv6 six = new Ipv6(random.nextLong(), random.nextLong());
      boolean listed = ipv4.stream().anyMatch(block -> block.contains(four));
      assertEquals(listed, set.contains(InetAddress.ofLiteral(Ipv4.format(four))));
      assertEquals(listed ? 1 : 0, set.ipv4().stream().filter(b -> b.contains(four)).count());
      assertEquals(
          ipv6.stream().anyMatch(block -> block.contains(six)),
          set.contains(InetAddress.ofLiteral(six.toString())));
    }
  }
}
