package io.meshd.testcluster.hosts;

import java.util.List;
import java.util.stream.Stream;

/**
 * The networks and services that run on both sides. They have every field of a service's and a
 * network's spec that can change what a task sees of the network or of its own stop, except these:
 *
 * <ul>
 *   <li>Traffic through virtual IPs and ingress ports: Docker Swarm needs IPVS for it, which the
 *       kernel may lack. Their names and interfaces are compared.
 *   <li>{@code encrypted}: Docker Swarm needs IPsec and iptables modules that the kernel may lack.
 *   <li>IPv6 subnets of overlays: Docker Swarm 28 never allocates such a network.
 *   <li>{@code sctp} ports, other drivers for IPAM, and the fields for Windows: meshd refuses them.
 * </ul>
 */
final class ProbeStack {
  /** How a test ends a service's task. */
  enum Stop {
    NONE,
    REMOVE,
    SCALE_TO_ZERO,
    /** An update, while another task keeps a connection to this one. */
    UPDATE,
    UNHEALTHY,
    /** dockerd shuts down, so this is the last. */
    ENGINE
  }

  /**
   * @param flags of {@code service create}; the endpoint mode is dnsrr unless they set one
   * @param stubborn whether the task ignores its stop signal
   */
  record Service(String name, String flags, Stop stop, boolean stubborn) {
    Service(String name, String flags) {
      this(name, flags, Stop.NONE, false);
    }
  }

  /** The grace period of stubborn tasks, which is also the Engine's default. */
  static final int GRACE_SECONDS = 10;

  /** Arguments of {@code network create}. The first overlay gets its subnet from the pool. */
  static final List<String> NETWORKS =
      List.of(
          "-d overlay pooled",
          "-d overlay --subnet 10.70.1.0/24 --attachable front",
          "-d overlay --subnet 10.70.2.0/24 --gateway 10.70.2.254 --ip-range 10.70.2.128/25 back",
          "-d overlay --subnet 10.70.3.0/24 --internal inner",
          "-d overlay --subnet 10.70.4.0/24 -o com.docker.network.driver.mtu=1300 small",
          "-d bridge --scope swarm --subnet 10.70.7.0/24 local",
          "--config-only --subnet 10.70.8.0/24 -o parent=eth0 lan-config",
          "-d macvlan --scope swarm --config-from lan-config lan");

  /** What the other tasks resolve and connect to. */
  private static final List<Service> BASE =
      List.of(
          new Service(
              "peer",
              "--replicas 2 --network name=front,alias=cache,alias=alias.test --network inner"),
          new Service("plain", "--network front --host host.docker.internal:host-gateway"),
          new Service("bridge", ""));

  private static final List<Service> OF_NAMES =
      List.of(
          new Service("host", "--network host"),
          new Service("internal", "--network inner"),
          new Service("internal-dns", "--network inner --dns 192.0.2.3"),
          new Service(
              "own-dns",
              "--network front --dns 192.0.2.3 --dns-search other.test --dns-option attempts:1"
                  + " --hostname 'web-{{.Task.Slot}}.corp.test' --host 'db:192.0.2.7'"
                  + " --host 'db:2001:db8::7' --user nobody"),
          new Service(
              "ndots", "--network front --dns-option ndots:2 --hostname ndots", Stop.ENGINE, true));

  private static final List<Service> OF_LINKS =
      List.of(
          new Service("host-port", "--network front --publish mode=host,published=8080,target=80"),
          new Service("published", "--network front --endpoint-mode vip --publish 8081:80"),
          new Service("pooled", "--network pooled"),
          new Service("local", "--network local"));

  private static final List<Service> OTHERS =
      List.of(
          new Service("several", "--network small --network back --network inner --network front"),
          new Service("ingress", "--endpoint-mode vip --publish 8082:80"),
          new Service("macvlan", "--network lan"),
          new Service("mixed", "--network local --network front"),
          new Service(
              "tuned",
              "--network name=front,driver-opt=com.docker.network.endpoint.ifname=app0,"
                  + "driver-opt=com.docker.network.endpoint.sysctls=net.ipv4.conf.IFNAME.log_martians=1"
                  + " --sysctl net.core.somaxconn=77 --sysctl net.ipv6.conf.all.disable_ipv6=1"
                  + " --sysctl kernel.domainname=corp.test --cap-add NET_ADMIN --cap-drop NET_RAW"
                  + " --read-only"),
          new Service(
              "mounted",
              "--network front --mount type=bind,src=/etc/resolv.conf,dst=/etc/resolv.conf,ro"),
          new Service("quit", "--network front --stop-signal SIGQUIT --init", Stop.REMOVE, false),
          new Service("stubborn", "--network front --tty", Stop.SCALE_TO_ZERO, true),
          new Service(
              "connected",
              "--network front --stop-grace-period 10m --update-order start-first",
              Stop.UPDATE,
              false),
          new Service(
              "unhealthy",
              "--network front --health-cmd 'test ! -e /tmp/sick' --health-interval 1s"
                  + " --health-retries 1 --stop-signal USR1 --restart-condition none",
              Stop.UNHEALTHY,
              true));

  static final List<Service> NAMES = join(BASE, OF_NAMES);
  static final List<Service> LINKS = join(BASE, OF_LINKS);
  static final List<Service> ALL = join(join(NAMES, OF_LINKS), OTHERS);

  private ProbeStack() {}

  static List<Service> without(List<Service> services, String name) {
    return services.stream().filter(service -> !service.name().equals(name)).toList();
  }

  private static List<Service> join(List<Service> first, List<Service> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }
}
