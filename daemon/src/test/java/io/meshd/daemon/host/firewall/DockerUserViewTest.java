package io.meshd.daemon.host.firewall;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.meshd.ipam.Cidr;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Matches whose modules a kernel may lack, so that {@link DockerUserChainTest} cannot add them. */
class DockerUserViewTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "-m addrtype --dst-type UNICAST",
        "-m set --match-set closed dst",
        "-m u32 --u32 \"0x10=0xac120002\"",
        "-m bpf --bytecode \"1,6 0 0 1\""
      })
  void matchOnTheDestinationCannotBeApplied(String match) {
    DockerUserView view = new DockerUserView(Cidr.parse("172.18.0.0/16"));
    assertNotNull(view.translate(IptablesRule.parse(match + " -j DROP")).doubt());
  }
}
