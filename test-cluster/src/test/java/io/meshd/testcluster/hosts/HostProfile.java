package io.meshd.testcluster.hosts;

import java.util.List;

/**
 * The settings of a host. {@link #ALL} has every key of dockerd's {@code daemon.json} (Engine 28)
 * that can change what a task sees of the network or of its own stop, except these:
 *
 * <ul>
 *   <li>{@code live-restore}: Docker Swarm refuses it.
 *   <li>{@code firewall-backend}, {@code bridge-accept-fwmark}, {@code default-stop-timeout}: they
 *       need Engine 29.
 *   <li>{@code resolv-conf}: dockerd refuses it in the file.
 *   <li>{@code default-address-pools} that overlap the swarm's: it depends on timing whether Docker
 *       Swarm starts the tasks.
 *   <li>{@code rootless}: Docker Swarm has no overlays then.
 *   <li>{@code runtimes}, {@code default-runtime}, {@code selinux-enabled}: they need another
 *       runtime or kernel.
 *   <li>{@code init-path}, {@code userland-proxy-path}, {@code seccomp-profile}: they name files
 *       that the Engine applies to every container alike.
 *   <li>{@code swarm-default-advertise-addr}, {@code swarm-raft-*}: they are about nodes, and
 *       {@code meshd.yaml} replaces them.
 * </ul>
 *
 * The other keys are about images, storage, logs, cgroups, plugins, and dockerd's own API.
 *
 * @param beforeEngine a script that prepares the node
 * @param beforeInit a script that runs with the Engine, before the node is in a swarm
 * @param init options of {@code swarm init}
 */
record HostProfile(
    String name,
    String daemonJson,
    String beforeEngine,
    String beforeInit,
    String init,
    List<ProbeStack.Service> services) {

  static final List<HostProfile> ALL =
      List.of(
          new HostProfile("defaults", "{}", "", "", "", ProbeStack.ALL),
          new HostProfile(
              "engine-dns",
              """
              {"dns": ["192.0.2.2"], "dns-search": ["example.test"],
               "dns-opts": ["ndots:1", "timeout:3"], "host-gateway-ips": ["192.0.2.9"],
               "proxies": {"http-proxy": "http://192.0.2.1:3128", "no-proxy": "*"},
               "init": true, "shutdown-timeout": 1, "no-new-privileges": true}""",
              "",
              "",
              "",
              ProbeStack.NAMES),
          new HostProfile(
              "systemd-resolved",
              """
              {"userns-remap": "nobody:nogroup", "bridge": "own0",
               "default-ulimits": {"nofile": {"Name": "nofile", "Soft": 512, "Hard": 512}}}""",
              """
              printf '%s:200000:65536\\n' nobody nogroup | tee /etc/subuid >/etc/subgid
              ip link add own0 up type bridge
              ip address add 192.168.77.1/24 dev own0
              mkdir -p /run/systemd/resolve
              printf 'nameserver 192.0.2.2\\nsearch example.test\\n' >/run/systemd/resolve/resolv.conf
              printf 'nameserver 127.0.0.53\\nsearch example.test\\n' >/etc/resolv.conf
              echo 'options edns0 trust-ad' >>/etc/resolv.conf
              """
                  + OutsideWorld.nameServer("127.0.0.53"),
              "",
              "",
              ProbeStack.without(ProbeStack.NAMES, "host")),
          new HostProfile(
              "addresses",
              """
              {"default-address-pools": [{"base": "10.128.0.0/9", "size": 24}],
               "bip": "192.168.5.1/24", "fixed-cidr": "192.168.5.0/25",
               "default-gateway": "192.168.5.254", "ip": "127.0.0.1", "mtu": 1400,
               "network-control-plane-mtu": 1400, "default-network-opts": {
                 "bridge": {"com.docker.network.driver.mtu": "1380",
                            "com.docker.network.bridge.host_binding_ipv4": "127.0.0.1"},
                 "overlay": {"com.docker.network.driver.mtu": "1360"}}}""",
              "",
              "",
              "",
              ProbeStack.LINKS),
          new HostProfile(
              "ipv6",
              """
              {"ipv6": true, "bip6": "fd00:d0::1/64", "fixed-cidr-v6": "fd00:d0::/64",
               "default-gateway-v6": "fd00:d0::fe", "dns": ["2001:db8::1"], "experimental": true}""",
              "",
              gatewayBridge(
                  "--ipv6 --subnet fd00:9b::/64 -o com.docker.network.bridge.enable_icc=false"),
              "",
              ProbeStack.LINKS),
          new HostProfile(
              "own-bridge",
              """
              {"bridge": "none", "host-gateway-ip": "192.0.2.9",
               "allow-direct-routing": true, "ip-forward-no-drop": true}""",
              """
              ip link set eth0 mtu 1400
              sysctl -qw net.ipv4.conf.all.rp_filter=1 net.ipv4.conf.default.rp_filter=1
              """,
              gatewayBridge("--subnet 192.168.9.0/24 -o com.docker.network.driver.mtu=1400"),
              "--default-addr-pool 10.200.0.0/16 --default-addr-pool-mask-length 26",
              ProbeStack.LINKS),
          new HostProfile(
              "restricted",
              """
              {"icc": false, "ip-masq": false, "userland-proxy": false}""",
              "printf 'search example.test\\noptions ndots:2 rotate\\n' >>/etc/resolv.conf",
              "",
              "",
              ProbeStack.LINKS),
          new HostProfile(
              "no-firewall",
              """
              {"iptables": false, "ip6tables": false, "ip-forward": false}""",
              """
              sysctl -qw net.ipv4.ip_forward=1
              nft 'add table ip own; add chain ip own out { type nat hook postrouting priority 100; }'
              nft add rule ip own out oifname eth0 masquerade
              """,
              "",
              "",
              ProbeStack.LINKS));

  private static String gatewayBridge(String options) {
    return "docker network create -o com.docker.network.bridge.name=docker_gwbridge %s docker_gwbridge"
        .formatted(options);
  }

  @Override
  public String toString() {
    return name;
  }
}
