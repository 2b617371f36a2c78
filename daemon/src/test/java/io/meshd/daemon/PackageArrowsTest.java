package io.meshd.daemon;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.ipam.AddressSet;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import io.meshd.ipam.DualStackSubnet;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Ipv6;
import io.meshd.ipam.Mac;
import java.io.File;
import java.net.Socket;
import java.time.InstantSource;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Checks the dependencies between the daemon's packages, which docs/ARCHITECTURE.md lists. */
class PackageArrowsTest {
  private static final String ROOT = "io.meshd.daemon";

  /** Each package with those that it may use. The root package may use all, and none may use it. */
  private static final Map<String, Set<String>> ARROWS =
      Map.ofEntries(
          Map.entry(
              "rest",
              Set.of(
                  "command",
                  "control",
                  "control.certs",
                  "docker.engine",
                  "http",
                  "observe.access",
                  "reconcile",
                  "state",
                  "tasks",
                  "tasks.process")),
          Map.entry(
              "observe.doctor",
              Set.of(
                  "command",
                  "config",
                  "control",
                  "control.certs",
                  "docker.engine",
                  "floating",
                  "forwarding",
                  "host.firewall",
                  "host.linux",
                  "http",
                  "ingress",
                  "observe.access",
                  "state")),
          Map.entry("observe.access", Set.of("forwarding", "ingress", "state")),
          Map.entry(
              "observe.metrics",
              Set.of("command", "http", "ingress", "raft", "reconcile", "state")),
          Map.entry(
              "observe.overview",
              Set.of("control", "floating", "http", "ingress", "observe.access", "state")),
          Map.entry("observe.page", Set.of("host.disk", "http")),
          Map.entry(
              "observe.trace",
              Set.of(
                  "command",
                  "control",
                  "dns",
                  "floating",
                  "forwarding",
                  "host.firewall",
                  "host.linux",
                  "http",
                  "ingress",
                  "state")),
          Map.entry(
              "observe.traffic",
              Set.of(
                  "command",
                  "control",
                  "forwarding",
                  "host.linux",
                  "http",
                  "ingress",
                  "observe.trace",
                  "state")),
          Map.entry(
              "docker.containers",
              Set.of("docker.engine", "docker.plugin", "host.disk", "host.linux", "http", "tasks")),
          Map.entry(
              "docker.plugin",
              Set.of(
                  "dns",
                  "docker.engine",
                  "host.disk",
                  "host.linux",
                  "http",
                  "reconcile",
                  "state",
                  "state.view")),
          Map.entry("docker.engine", Set.of("http")),
          Map.entry(
              "membership",
              Set.of(
                  "backup",
                  "command",
                  "config",
                  "host.disk",
                  "control",
                  "control.certs",
                  "control.join",
                  "control.watch",
                  "http",
                  "observe.metrics",
                  "orchestrate",
                  "raft",
                  "raft.transport",
                  "reconcile",
                  "security",
                  "state")),
          Map.entry("config", Set.of("host.linux", "host.systemd", "http", "peers")),
          Map.entry(
              "control.join",
              Set.of("command", "control", "control.certs", "http", "security", "state")),
          Map.entry("control.certs", Set.of("command", "control", "http", "security", "state")),
          Map.entry(
              "control.watch",
              Set.of("command", "control", "host.disk", "http", "state", "state.view")),
          Map.entry("control", Set.of("command", "http", "security", "state", "state.view")),
          Map.entry("orchestrate", Set.of("command", "state", "state.view")),
          Map.entry("backup", Set.of("host.disk", "security", "state")),
          Map.entry("command", Set.of("http", "raft", "state")),
          Map.entry(
              "reconcile",
              Set.of(
                  "forwarding",
                  "host",
                  "host.disk",
                  "host.firewall",
                  "host.linux",
                  "peers",
                  "state",
                  "state.view",
                  "tasks")),
          Map.entry(
              "forwarding",
              Set.of(
                  "host",
                  "host.disk",
                  "host.firewall",
                  "host.linux",
                  "ingress",
                  "peers",
                  "state",
                  "state.view")),
          Map.entry("floating", Set.of("host.firewall", "host.linux", "ingress", "peers", "state")),
          Map.entry("peers", Set.of("security", "state", "state.view")),
          Map.entry("state.view", Set.of("state")),
          Map.entry("state", Set.of("raft")),
          Map.entry("raft.transport", Set.of("raft", "security")),
          Map.entry("raft", Set.of("host.disk")),
          Map.entry("tasks.process", Set.of("host.disk", "host.firewall", "host.linux", "tasks")),
          Map.entry("tasks", Set.of("host.disk", "host.linux")),
          Map.entry("ingress", Set.of("host.epoll", "host.linux")),
          Map.entry("dns", Set.of("host.firewall", "host.linux", "state", "state.view")),
          Map.entry("security", Set.of("host.disk")),
          Map.entry("http", Set.of("host.epoll")),
          Map.entry("host", Set.of("host.firewall", "host.linux")),
          Map.entry("host.firewall", Set.of("host.disk", "host.linux")),
          Map.entry("host.linux", Set.of("host.disk")),
          Map.entry("host.disk", Set.of()),
          Map.entry("host.epoll", Set.of()),
          Map.entry("host.systemd", Set.of()));

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("io.meshd");

  @Test
  void packagesUseOnlyAllowedPackages() {
    ARROWS.forEach(
        (name, known) -> {
          String[] forbidden =
              ARROWS.keySet().stream()
                  .filter(other -> !other.equals(name) && !known.contains(other))
                  .map(other -> ROOT + "." + other)
                  .toArray(String[]::new);
          noClasses()
              .that()
              .resideInAPackage(ROOT + "." + name)
              .should()
              .dependOnClassesThat()
              .resideInAnyPackage(forbidden)
              .orShould()
              .dependOnClassesThat()
              .resideInAPackage(ROOT)
              .allowEmptyShould(true)
              .check(CLASSES);
        });
  }

  @Test
  void tableListsEveryPackage() {
    Set<String> found =
        CLASSES.stream()
            .map(JavaClass::getPackageName)
            .filter(name -> name.startsWith(ROOT + "."))
            .map(name -> name.substring(ROOT.length() + 1))
            .collect(Collectors.toCollection(TreeSet::new));
    assertEquals(new TreeSet<>(ARROWS.keySet()), found);
  }

  @Test
  void stateDoesNotUseReplicatedLog() {
    noClasses()
        .that()
        .resideInAPackage(ROOT + ".state..")
        .should()
        .dependOnClassesThat()
        .haveFullyQualifiedName(ROOT + ".raft.ReplicatedLog")
        .check(CLASSES);
  }

  /** Every manager must reach the same state from the same log. */
  @Test
  void stateUsesNoClockRandomnessOrIo() {
    noClasses()
        .that()
        .resideInAPackage(ROOT + ".state")
        .should()
        .dependOnClassesThat(
            resideInAnyPackage("java.nio.file..", "java.nio.channels..", "java.net.http..")
                .or(assignableTo(InstantSource.class))
                .or(assignableTo(RandomGenerator.class))
                .or(belongToAnyOf(File.class, Socket.class, Thread.class)))
        .orShould()
        .callMethodWhere(
            target(nameMatching("now|nanoTime|currentTimeMillis|random|randomUUID|getenv"))
                .and(target(owner(resideInAPackage("java..")))))
        .check(CLASSES);
  }

  @Test
  void onlyRaftUsesAtomix() {
    onlyIn("io.atomix..", ROOT + ".raft..");
  }

  /** Everybody may use single addresses and blocks of them; only pools assign addresses. */
  @Test
  void onlyStateTasksAndLinuxAssignAddresses() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            ROOT + ".state..", ROOT + ".tasks..", ROOT + ".host.linux..", "io.meshd.ipam..")
        .should()
        .dependOnClassesThat(
            resideInAPackage("io.meshd.ipam..")
                .and(
                    not(
                        belongToAnyOf(
                            AddressSet.class,
                            Cidr.class,
                            Cidr6.class,
                            DualStackSubnet.class,
                            Ipv4.class,
                            Ipv6.class,
                            Mac.class))))
        .check(CLASSES);
  }

  /**
   * Everybody may use the types of single addresses: control checks that VXLAN can reach a new
   * node.
   */
  @Test
  void onlyForwardingReconcileAndObserveUseDataplane() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            ROOT,
            ROOT + ".forwarding..",
            ROOT + ".reconcile..",
            ROOT + ".observe..",
            "io.meshd.dataplane..")
        .should()
        .dependOnClassesThat(
            resideInAPackage("io.meshd.dataplane")
                .and(not(belongToAnyOf(IpAddress.class, Ipv6Address.class))))
        .check(CLASSES);
  }

  @Test
  void librariesDoNotUseDaemon() {
    noClasses()
        .that()
        .resideInAnyPackage("io.meshd.dataplane..", "io.meshd.gossip..", "io.meshd.ipam..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(ROOT + "..", "io.meshd.api..", "io.meshd.cli..")
        .check(CLASSES);
  }

  private static void onlyIn(String seen, String... by) {
    noClasses()
        .that()
        .resideOutsideOfPackages(by)
        .should()
        .dependOnClassesThat()
        .resideInAPackage(seen)
        .allowEmptyShould(true)
        .check(CLASSES);
  }
}
