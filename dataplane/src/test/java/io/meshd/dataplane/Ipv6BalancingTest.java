package io.meshd.dataplane;

import org.junit.jupiter.api.Tag;

/** Runs {@link BalancingTest} over IPv6, with the virtual IP fd00:1::2. */
@Tag("root")
class Ipv6BalancingTest extends BalancingTest {
  @Override
  String at(String address) {
    return TestNode.ipv6(address);
  }

  @Override
  void prepare(TestNode node) {
    node.dualStack();
  }
}
