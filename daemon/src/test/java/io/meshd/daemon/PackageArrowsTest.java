package io.meshd.daemon;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.core.domain.properties.HasParameterTypes.Predicates.rawParameterTypes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.meshd.daemon.raft.AtomixLog;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.dataplane.RoundTrip;
import io.meshd.dataplane.loop.EventLoopGuard;
import io.meshd.ipam.AddressSet;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import io.meshd.ipam.DualStackSubnet;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Ipv6;
import io.meshd.ipam.Mac;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import java.io.File;
import java.net.Socket;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks the dependencies between the daemon's packages, which docs/development/ARCHITECTURE.md
 * describes.
 */
class PackageArrowsTest {
  private static final String ROOT = "io.meshd.daemon";

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .withImportOption(location -> !location.contains("/io/meshd/cli/"))
          .importPackages("io.meshd");

  @Test
  void trafficNeedsNoManagerTaskOrApi() {
    neverUses("network", "cluster", "raft", "tasks", "http", "state.machine");
  }

  @Test
  void tasksNeedNoManager() {
    neverUses("tasks", "cluster", "raft", "state.machine");
  }

  @Test
  void clusterKnowsNeitherTrafficNorTasks() {
    neverUses("cluster", "network", "tasks");
  }

  private static void neverUses(String part, String... others) {
    noClasses()
        .that()
        .resideInAPackage(ROOT + "." + part + "..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            Stream.of(others).map(other -> ROOT + "." + other + "..").toArray(String[]::new))
        .check(CLASSES);
  }

  /**
   * Each package with those that it may use. {@code Meshd} and {@code node} may use all, and none
   * may use them.
   */
  private static final String ARROWS =
      """
      cluster.backup:     host.disk security state state.format state.machine
      cluster.certs:      cluster.command cluster.control http security state state.format
      cluster.command:    http raft state state.check state.format
      cluster.control:    cluster.command http security state state.format state.template state.view
      cluster.history:    cluster.command cluster.control host.disk state state.format
      cluster.join:       cluster.certs cluster.command cluster.control http security state
                          state.format
      cluster.orchestrate: cluster.command state state.format state.machine state.view state.volume
      cluster.watch:      cluster.command cluster.control cluster.history host.disk http state
                          state.format state.view
      host:               host.firewall host.link host.linux
      host.disk:
      host.epoll:
      host.firewall:      host.disk host.link host.linux host.socket
      host.link:          host.disk host.linux
      host.linux:
      host.log:           host.systemd
      host.socket:        host.disk host.link host.linux
      host.systemd:       host.linux
      http:               host.epoll host.socket
      network.dns:        host.epoll host.firewall host.link host.linux state state.template
                          state.view
      network.floating:   host.firewall host.link host.socket network.ingress network.peers state
      network.forwarding: host host.disk host.firewall host.link host.linux host.socket
                          network.ingress network.peers state state.format state.view
      network.ingress:    host.epoll host.linux host.socket
      network.peers:      security state state.format state.view
      node.config:        host.link host.linux host.socket http network.peers tasks.container
      node.role:          cluster.backup cluster.certs cluster.command cluster.control
                          cluster.history cluster.join cluster.orchestrate cluster.watch host.disk
                          host.linux http node.config observe.metrics raft raft.transport security
                          state state.format state.machine tasks.reconcile
      observe.access:     network.forwarding network.ingress state state.view
      observe.dashboard:  host.disk http
      observe.doctor:     cluster.command cluster.control http observe.doctor.check
                          observe.doctor.firewall observe.doctor.peers state
      observe.doctor.access: cluster.control host.firewall host.link network.forwarding
                          observe.access observe.doctor.check state state.machine tasks.engine
      observe.doctor.check: cluster.control state
      observe.doctor.cluster: cluster.certs cluster.control cluster.history observe.doctor.check
                          observe.service raft state state.check state.format state.view state.volume
      observe.doctor.engine: cluster.control host.disk host.firewall host.link observe.doctor.check state
                          state.view tasks.engine
      observe.doctor.firewall: network.floating cluster.control host.firewall host.link host.socket http
                          network.ingress observe.doctor.check observe.doctor.peers state
      observe.doctor.host: host.disk host.link host.linux host.log observe.doctor.check state
      observe.doctor.peers: cluster.control network.forwarding observe.doctor.check state
      observe.doctor.traffic: host.link host.socket network.dns network.floating network.ingress
                          observe.doctor.check observe.doctor.host observe.doctor.peers state
                          state.view
      observe.findings:   cluster.control observe.doctor.access observe.doctor.check
                          observe.doctor.cluster observe.doctor.peers observe.service state
      observe.metrics:    cluster.command host.disk http network.ingress observe.service raft state
                          state.format state.view state.volume tasks.reconcile
      observe.overview:   cluster.control http network.floating network.ingress observe.access
                          observe.findings observe.service state tasks.engine tasks.process tasks.runtime
      observe.service:    state state.volume
      observe.trace:      cluster.command cluster.control host.firewall host.link host.socket http network.dns
                          network.floating network.forwarding network.ingress state state.view
      observe.traffic:    tasks.egress cluster.command cluster.control host.socket http network.forwarding
                          network.dns network.ingress observe.service observe.trace state state.view
      raft:               host.disk
      raft.transport:     raft security
      rest:               cluster.command cluster.control http rest.container rest.logs rest.network
                          rest.move rest.request rest.service rest.swarm rest.system state state.check
                          state.format state.machine tasks.engine tasks.plugin tasks.process rest.volume
                          tasks.reconcile tasks.runtime cluster.orchestrate
      rest.container:     cluster.command cluster.control http rest.logs rest.network rest.request
                          rest.service state state.view tasks.engine tasks.process tasks.runtime
      rest.image:         cluster.command cluster.control http state state.volume
      rest.logs:          cluster.command cluster.control http rest.request state tasks.runtime
      rest.move:          cluster.command cluster.control cluster.orchestrate host.disk host.linux
                          http rest.container rest.request state state.format state.template
                          state.volume tasks.engine tasks.runtime rest.source
      rest.network:       cluster.command cluster.control host.link http observe.access rest.request
                          state state.check state.format state.machine state.view tasks.engine
                          tasks.plugin tasks.reconcile
      rest.request:       cluster.command cluster.control http state state.format
      rest.service:       cluster.command cluster.control http observe.access rest.network
                          cluster.orchestrate rest.request state state.format state.machine state.template state.check
                          rest.source state.view state.volume
      rest.source:        cluster.control http state state.format state.machine state.template
                          state.volume tasks.container
      rest.swarm:         cluster.certs cluster.command cluster.control http rest.request rest.volume
                          state state.format state.volume
      rest.system:        cluster.command cluster.control http rest.container rest.network
                          rest.request rest.service rest.swarm state tasks.engine tasks.process
      rest.volume:        cluster.command cluster.control http rest.request state state.format
                          state.template state.volume tasks.engine tasks.reconcile tasks.runtime
      security:           host.disk
      state:              raft
      state.check:        state state.format
      state.format:       state
      state.machine:      raft state state.check state.format state.volume
      state.template:     state
      state.view:         state state.format
      state.volume:       state state.template state.view
      tasks.container:    host.disk host.link host.linux host.socket http state tasks.engine tasks.plugin
                          tasks.runtime
      tasks.egress:       host.firewall host.link host.linux state tasks.runtime
      tasks.engine:       host.disk host.linux http
      tasks.plugin:       tasks.egress host.disk host.link host.linux http network.dns state state.view
                          tasks.engine tasks.reconcile
      tasks.process:      tasks.egress host.disk host.firewall host.link host.linux host.socket tasks.runtime
      tasks.reconcile:    tasks.egress host host.disk host.firewall host.link host.linux network.forwarding
                          host.socket network.peers state state.format state.template state.view state.volume
                          tasks.runtime
      tasks.runtime:      host.disk host.linux host.socket
      """;

  private static Map<String, List<String>> arrows() {
    Map<String, List<String>> arrows = new TreeMap<>();
    for (String row : ARROWS.split("\n(?=\\S)", -1)) {
      List<String> words = List.of(row.strip().split("[:\\s]+", 0));
      arrows.put(words.getFirst(), words.stream().map(word -> ROOT + "." + word).toList());
    }
    return arrows;
  }

  @Test
  void packagesUseOnlyAllowedPackages() {
    arrows()
        .forEach(
            (name, allowed) ->
                noClasses()
                    .that()
                    .resideInAPackage(ROOT + "." + name)
                    .should()
                    .dependOnClassesThat(
                        resideInAPackage(ROOT + "..")
                            .and(not(resideInAnyPackage(allowed.toArray(String[]::new)))))
                    .check(CLASSES));
  }

  @Test
  void tableListsEveryPackage() {
    Set<String> found =
        CLASSES.stream()
            .filter(type -> !type.getSimpleName().equals("package-info"))
            .map(JavaClass::getPackageName)
            .filter(name -> name.startsWith(ROOT + ".") && !name.equals(ROOT + ".node"))
            .map(name -> name.substring(ROOT.length() + 1))
            .collect(Collectors.toCollection(TreeSet::new));
    assertEquals(arrows().keySet(), found);
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching(ROOT + ".(**)").should().beFreeOfCycles().check(CLASSES);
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
        .resideInAPackage(ROOT + ".state..")
        .and()
        .doNotHaveSimpleName("ChangePace")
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
    noClasses()
        .that()
        .resideOutsideOfPackage(ROOT + ".raft..")
        .and()
        .doNotHaveSimpleName("ManagersLog")
        .should()
        .dependOnClassesThat()
        .belongToAnyOf(AtomixLog.class)
        .check(CLASSES);
  }

  /** Everybody may use single addresses and blocks of them; only pools assign addresses. */
  @Test
  void onlyStateProcessTasksAndBridgesAssignAddresses() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            ROOT + ".state..", ROOT + ".tasks.process", ROOT + ".host.link", "io.meshd.ipam..")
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
   * Everybody may use the types of single addresses and of a round trip: control checks that VXLAN
   * can reach a new node, and every time limit between nodes allows for their link.
   */
  @Test
  void onlyForwardingReconcileAndObserveUseDataplane() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            ROOT + ".node",
            ROOT + ".network.forwarding",
            ROOT + ".tasks.reconcile",
            ROOT + ".observe..",
            "io.meshd.dataplane..")
        .should()
        .dependOnClassesThat(
            resideInAPackage("io.meshd.dataplane")
                .and(not(belongToAnyOf(IpAddress.class, Ipv6Address.class, RoundTrip.class))))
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

  @Test
  void nothingWaitsOnMonitorWithTimeout() {
    noClasses()
        .should()
        .callMethodWhere(
            target(nameMatching("wait|timedWait"))
                .and(not(target(rawParameterTypes(new String[0])))))
        .because("a virtual thread can miss that timeout: use ChangeSignal")
        .check(CLASSES);
  }

  @Test
  void backgroundWorkSurvivesAShortageOfThreads() {
    noClasses()
        .that()
        .resideInAnyPackage(ROOT + "..", "io.meshd.dataplane..")
        .and()
        .doNotBelongToAnyOf(EventLoopGuard.class)
        .should()
        .callConstructorWhere(target(owner(assignableTo(MultiThreadIoEventLoopGroup.class))))
        .orShould()
        .callMethod(CompletableFuture.class, "delayedExecutor", long.class, TimeUnit.class)
        .orShould()
        .callMethod(CompletableFuture.class, "runAsync", Runnable.class)
        .because("the thread may be refused: use EventLoopGuard, or a virtual thread")
        .check(CLASSES);
  }

  /** An edit elsewhere would look like a change that the cluster has agreed on. */
  @Test
  void onlyStateEditsRecords() {
    noClasses()
        .that()
        .resideOutsideOfPackage(ROOT + ".state..")
        .should()
        .dependOnClassesThat()
        .haveNameMatching(ROOT + ".state.*[$]Edit")
        .check(CLASSES);
  }
}
