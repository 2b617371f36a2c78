package io.meshd.testcluster.hosts;

import java.math.BigInteger;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces what a swarm assigns by what it stands for, so that two swarms can be compared: the
 * address 10.70.1.5 becomes {@code peer@front}, and an ID becomes {@code ID}.
 */
final class Placeholders {
  private static final Pattern ADDRESS =
      Pattern.compile("\\b(\\d+\\.){3}\\d+\\b(?!\\.in-addr)|\\b(fd00|fe80):[0-9a-f:]*");

  private record Subnet(String network, BigInteger first, int hostBits) {
    boolean contains(BigInteger address) {
      return address.shiftRight(hostBits).equals(first.shiftRight(hostBits));
    }
  }

  private final ProbedHost host;
  private final List<Subnet> subnets = new ArrayList<>();
  private final Map<BigInteger, String> owners = new HashMap<>();

  Placeholders(ProbedHost host) {
    this.host = host;
    each(
        """
        docker network inspect $(docker network ls -q) -f \
        '{{$n := .Name}}{{range .IPAM.Config}}{{$n}} {{.Subnet}} {{.Gateway}}{{println}}{{end}}'""",
        this::addSubnet);
    each(
        """
        docker service inspect $(docker service ls -q) -f \
        '{{range .Endpoint.VirtualIPs}}vip {{.Addr}}{{println}}{{end}}'""",
        this::addOwner);
    each(
        """
        docker inspect $(docker ps -q) -f '{{.State.Pid}} {{.Name}}' | while read -r pid name; do
          name=${name#/}
          [ "${name%%.*}" = host ] ||
            nsenter -t $pid -n ip -o address show scope global | awk -v s=${name%%.*} '{ print s, $4 }'
        done""",
        this::addOwner);
  }

  private void each(String script, Consumer<String[]> action) {
    host.sh(script)
        .lines()
        .map(line -> line.strip().split("[ /]", -1))
        .filter(words -> words.length > 2)
        .forEach(action);
  }

  /** The words are the network, its first address, its prefix length and perhaps its gateway. */
  private void addSubnet(String[] words) {
    if (!words[0].endsWith("-config")) {
      int hostBits = (words[1].contains(":") ? 128 : 32) - Integer.parseInt(words[2]);
      String network = words[0] + (words[1].contains(":") ? "6" : "");
      subnets.add(new Subnet(network, number(words[1]), hostBits));
      BigInteger gateway = words.length > 3 ? number(words[3]) : number(words[1]).setBit(0);
      owners.put(gateway, "gateway");
    }
  }

  private void addOwner(String[] words) {
    owners.put(number(words[1]), words[0]);
  }

  String replace(String text) {
    return ADDRESS
        .matcher(text)
        .replaceAll(address -> Matcher.quoteReplacement(name(address.group())))
        .replaceAll("\\b([0-9a-f]{12}|[0-9a-z]{25})\\b", "ID")
        .replaceAll("\\.\\d\\.ID\\b", ".SLOT.ID")
        .replaceAll("\\b" + host.node() + "\\b", "NODE");
  }

  private String name(String address) {
    if (address.equals(host.address()) || address.equals(host.addressV6())) {
      return "NODE";
    }
    if (address.startsWith("fe80:")) {
      return "link-local";
    }
    BigInteger number = number(address);
    for (Subnet subnet : subnets) {
      if (subnet.contains(number)) {
        return number.equals(subnet.first())
            ? subnet.network()
            : owners.getOrDefault(number, "other") + "@" + subnet.network();
      }
    }
    return address;
  }

  private static BigInteger number(String address) {
    return new BigInteger(1, InetAddress.ofLiteral(address).getAddress());
  }
}
