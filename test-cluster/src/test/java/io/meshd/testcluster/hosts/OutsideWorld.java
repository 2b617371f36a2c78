package io.meshd.testcluster.hosts;

import io.meshd.testcluster.harness.Cluster;
import java.util.List;

/**
 * The servers that {@code lib/probe/view} uses, on the host {@code client}. They end with the
 * cluster. The nodes' resolv.conf names 192.0.2.1, daemon.json 192.0.2.2 or 2001:db8::1, and a
 * service 192.0.2.3.
 */
final class OutsideWorld {
  static final String PROBE = Cluster.folder().resolve("lib/probe").toString();

  private OutsideWorld() {}

  static void start(Cluster cluster) {
    cluster.sh(
        "client",
        """
        set -e
        ip address add fd00:99::fe/64 dev eth0 nodad
        for address in 192.0.2.2 192.0.2.3 2001:db8::1; do ip address add $address dev lo; done
        """
            + webServer(80));
    for (String address : List.of("192.0.2.1", "192.0.2.2", "192.0.2.3", "2001:db8::1")) {
      cluster.sh("client", nameServer(address));
    }
  }

  /** A command that starts a server whose {@code /cgi-bin/client} shows the client's address. */
  static String webServer(int port) {
    return "busybox httpd -p %d -h %s\n".formatted(port, PROBE);
  }

  /** A command that starts a DNS server, whose address is the TXT of server.example.test. */
  static String nameServer(String address) {
    StringBuilder command =
        new StringBuilder(
            "dnsmasq -C /dev/null --no-resolv --no-hosts --pid-file= -u root --bind-interfaces"
                + " --local=/#/ --listen-address=%1$s --txt-record=server.example.test,%1$s"
                    .formatted(address));
    for (String domain : List.of("example.test", "alias.test")) {
      command.append(
          """
           --host-record=%1$s,192.0.2.10,2001:db8::10 --mx-host=%1$s,mail.%1$s \
          --txt-record=%1$s,spf --srv-host=_sip._tcp.%1$s,sip.%1$s,5060 \
          --caa-record=%1$s,0,issue,ca.test --dns-rr=%1$s,2,026e7300 --dns-rr=%1$s,65,000100 \
          --dns-rr=%1$s,6,026e730000%2$s"""
              .formatted(domain, "00000001".repeat(5)));
    }
    return command
        + " --host-record=www.example.test,192.0.2.1 --host-record=below.alias.test,192.0.2.11"
        + " --host-record=intranet,192.0.2.12 --host-record=www.other.test,192.0.2.13"
        + " --host-record=cache.example.test,192.0.2.14 --cname=cname.example.test,www.example.test"
        + " --txt-record=large.example.test"
        + ("," + "x".repeat(250)).repeat(3)
        + "\n";
  }
}
