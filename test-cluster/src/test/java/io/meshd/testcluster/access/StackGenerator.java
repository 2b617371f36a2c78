package io.meshd.testcluster.access;

import io.meshd.testcluster.access.StackPlan.Overlay;
import io.meshd.testcluster.access.StackPlan.Published;
import io.meshd.testcluster.access.StackPlan.Service;
import io.meshd.testcluster.access.StackRules.Item;
import io.meshd.testcluster.access.StackRules.Ports;
import io.meshd.testcluster.harness.SharedCluster;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Draws a stack and versions of its rules from a seed. */
final class StackGenerator {
  enum Feature {
    POLICY,
    DEFAULT_POLICY,
    ALLOW_LIST,
    ENCRYPTION,
    IPV6,
    PRESERVE,
    HOST_MODE,
    FLOATING,
    FIXED_ADDRESS,
    DNSRR,
    RESOLVER
  }

  private static final List<String> SERVICES = List.of("api", "app", "db");
  private static final List<String> CLIENTS = List.of("api", "app", "db", "ap*", "*");
  private static final List<Ports> PORTS =
      List.of(
          new Ports("", StackPlan.PROTOCOLS, 0, 65_535),
          new Ports(":tcp", List.of("tcp"), 0, 65_535),
          new Ports(":udp", List.of("udp"), 0, 65_535),
          new Ports(":80", List.of("tcp"), 80, 80),
          new Ports(":81-51820", List.of("tcp"), 81, 51_820),
          new Ports(":53-80/udp", List.of("udp"), 53, 80),
          new Ports(":51820/udp", List.of("udp"), 51_820, 51_820));

  /** Outsiders, nodes, the tasks' egress bridges, and whole families. */
  private static final List<String> BLOCKS =
      List.of(
          "192.0.2.0/24",
          "10.99.0.254",
          Lan.IPV6 + "/64",
          Lan.IPV6 + "253",
          "10.99.0.0/24",
          "10.99.0.2",
          "172.16.0.0/12",
          "0.0.0.0/0",
          "::/0");

  private static final List<String> DESTINATIONS =
      List.of(
          "public",
          "public",
          "192.0.2.1",
          "10.99.0.0/24",
          "10.99.0.2",
          "10.99.0.254",
          "0.0.0.0/0",
          "::/0");

  private final Random random;

  /** Separate, so that the rest of a seed's stack does not depend on the Engine. */
  private final Random egress;

  private final boolean engine28;
  private final Set<Feature> features = EnumSet.noneOf(Feature.class);
  private final Set<Feature> used = EnumSet.noneOf(Feature.class);

  /** The seed modulo 12 is the number of features, so consecutive seeds go from none to all. */
  StackGenerator(long seed, boolean engine28) {
    this.engine28 = engine28;
    egress = new Random(new SplittableRandom(~seed).nextLong());
    random = new Random(new SplittableRandom(seed).nextLong());
    List<Feature> all = List.of(Feature.values());
    features.addAll(some(all, Math.floorMod(seed, all.size() + 1)));
    if (features.contains(Feature.RESOLVER)) {
      features.add(Feature.FIXED_ADDRESS); // dns: takes an address
    }
  }

  Set<Feature> features() {
    return features;
  }

  /** Draws until the stack uses each of the features. */
  StackPlan plan() {
    while (true) {
      used.clear();
      used.addAll(List.of(Feature.POLICY, Feature.ALLOW_LIST)); // left to the rules
      Overlay ingress = new Overlay("ingress", 0, uses(Feature.ENCRYPTION, 40), false, "allow");
      List<Overlay> networks = List.of(network("back", 61), network("front", 62));
      List<Service> services = new ArrayList<>();
      SERVICES.forEach(name -> services.add(service(name, ingress, networks, services)));
      if (used.containsAll(features)
          && networks.stream().allMatch(one -> isShared(one, services))) {
        return restrict(
            new StackPlan(ingress, networks, services, new HashSet<>(), new HashSet<>()));
      }
    }
  }

  /** At most one service becomes a process. Containers need Engine 28 for a list. */
  private StackPlan restrict(StackPlan plan) {
    for (Service service : plan.services()) {
      boolean process = (egress.nextInt(3) == 0 || !engine28) && plan.processes().isEmpty();
      if ((process || engine28) && (plan.restricted().isEmpty() || egress.nextBoolean())) {
        plan.restricted().add(service);
        if (process) {
          plan.processes().add(service);
        }
      }
    }
    return plan;
  }

  private Item destination() {
    return new Item(
        DESTINATIONS.get(egress.nextInt(DESTINATIONS.size())),
        PORTS.get(egress.nextInt(PORTS.size())));
  }

  private static boolean isShared(Overlay network, List<Service> services) {
    return services.stream().filter(service -> service.networks().contains(network)).count() > 1;
  }

  private Overlay network(String name, int number) {
    String policy =
        uses(Feature.DEFAULT_POLICY, 40) ? one(List.of("deny", "deny", "audit")) : "allow";
    return new Overlay(name, number, uses(Feature.ENCRYPTION, 40), uses(Feature.IPV6, 50), policy);
  }

  private Service service(String name, Overlay ingress, List<Overlay> all, List<Service> earlier) {
    int index = earlier.size();
    List<Overlay> networks = some(all, random.nextInt(1, 3));
    List<String> nodes = some(SharedCluster.NODES, random.nextInt(1, 3));
    boolean dnsrr = uses(Feature.DNSRR, 30);
    List<String> fixed =
        IntStream.rangeClosed(0, nodes.size())
            .mapToObj(slot -> networks.getFirst().address(200 + 10 * index + slot))
            .toList();
    List<Service> resolvers =
        earlier.stream()
            .filter(other -> other.fixedAddress().isPresent())
            .filter(other -> networks.contains(other.networks().getFirst()))
            .toList();
    List<Published> ports = ports(index);
    Overlay chosen = networks.getLast();
    boolean mayChoose =
        !ports.stream().allMatch(Published::hostMode)
            && (chosen.encrypted() || !ingress.encrypted());
    return new Service(
        name,
        networks,
        nodes,
        dnsrr,
        !dnsrr && uses(Feature.FIXED_ADDRESS, 50) ? fixed.getFirst() : null,
        uses(Feature.FIXED_ADDRESS, 40) ? fixed.subList(1, fixed.size()) : List.of(),
        !resolvers.isEmpty() && uses(Feature.RESOLVER, 70) ? one(resolvers) : null,
        ports,
        mayChoose && features.contains(Feature.ENCRYPTION) && random.nextInt(3) == 0
            ? chosen
            : null,
        one(SharedCluster.NODES));
  }

  private List<Published> ports(int service) {
    List<Published> ports = new ArrayList<>();
    for (int target : some(StackPlan.TARGETS, random.nextInt(service == 0 ? 1 : 0, 3))) {
      boolean host = uses(Feature.HOST_MODE, 25);
      int last = 50 + service;
      ports.add(
          new Published(
              8000 + 10 * service + ports.size(),
              target,
              host,
              !host && uses(Feature.FLOATING, 35)
                  ? List.of(Lan.IPV4 + last, Lan.IPV6 + last)
                  : List.of(),
              !host && uses(Feature.PRESERVE, 60)
                  ? one(List.of("preserve", "preserve", "preserve-strict"))
                  : !host && (service + ports.size()) % 3 == 2 ? "overlay" : "snat"));
    }
    return ports;
  }

  /** Each call draws other rules. */
  StackRules rules(StackPlan plan) {
    StackRules rules =
        new StackRules(new HashMap<>(), new HashSet<>(), new HashMap<>(), new HashMap<>());
    for (Service service : plan.services()) {
      if (plan.restricted().contains(service)) {
        rules
            .allowTo()
            .put(service, Stream.generate(this::destination).limit(egress.nextInt(6)).toList());
      }
      if (uses(Feature.POLICY, 70)) {
        List<String> clients = some(CLIENTS, random.nextInt(4));
        rules
            .allowFrom()
            .put(service, clients.stream().map(name -> new Item(name, one(PORTS))).toList());
        if (uses(Feature.POLICY, 15)) {
          rules.audited().add(service);
        }
      }
      for (Published port : service.ports()) {
        if (uses(Feature.ALLOW_LIST, 60)) {
          rules.allowLists().put(port, some(BLOCKS, random.nextInt(4)));
        }
      }
    }
    return rules;
  }

  private boolean uses(Feature feature, int percent) {
    boolean drawn = features.contains(feature) && random.nextInt(100) < percent;
    if (drawn) {
      used.add(feature);
    }
    return drawn;
  }

  private <T> T one(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  /** Keeps the order. */
  private <T> List<T> some(List<T> all, int count) {
    List<T> left = new ArrayList<>(all);
    while (left.size() > count) {
      left.remove(random.nextInt(left.size()));
    }
    return left;
  }
}
