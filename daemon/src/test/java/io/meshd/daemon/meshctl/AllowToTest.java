package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services;
import io.meshd.api.VersionFloor;
import io.meshd.daemon.observe.doctor.access.SocketFindings;
import io.meshd.daemon.state.EgressPolicy;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.template.TaskTemplates;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What the managers accept and do for {@code io.meshd.allow-to}. */
class AllowToTest extends MeshctlOnSimulation {
  private static final String LIST = "io.meshd.allow-to=";
  private static final String CREATE =
      "service create -d --no-resolve-image --name web --label " + LIST;

  private void givenEngine28(int... nodes) {
    meshctl("network create -d overlay net");
    for (int node : nodes) {
      describeNode(node, NodeRecord.DOCKER, "1.48");
    }
  }

  private TaskRecord task() {
    return Objects.requireNonNull(machine.state().tasks().get(running("web").getFirst()));
  }

  private List<String> items(TaskRecord task) {
    return EgressPolicy.of(task, machine.state()).items();
  }

  @Test
  void onlyAddingAndRemovingTheLabelReplacesTasks() {
    givenEngine28(1, 2, 3);
    givenService("web", "--network net", "v1");
    meshctl("service update -d --label-add " + LIST + "public:443 web");
    run("service access").assertPrints("public:443 (!)", "created before it was set");
    pass(60);
    TaskRecord restricted = task();
    assertTrue(restricted.spec().hasRestrictedEgress());

    meshctl("service update --label-add " + LIST + "none web");
    assertEquals(List.of(), items(task()));
    meshctl("service rollback web");
    assertEquals(List.of("public:443"), items(task()));
    assertEquals(restricted.id(), task().id());

    meshctl("service update --label-rm io.meshd.allow-to web");
    assertFalse(task().spec().hasRestrictedEgress());
    meshctl("service rollback web");
    assertTrue(task().spec().hasRestrictedEgress());
    meshctl("service rm web");
    assertEquals(List.of("public:443"), items(task()));
  }

  @Test
  void refusesWhatTheRulesCannotHold() {
    givenEngine28(1);
    Map.of(
            "--cap-add net_admin",
            "NET_ADMIN",
            "--cap-add CAP_NET_RAW",
            "NET_RAW",
            "--cap-add ALL",
            "ALL",
            "--privileged",
            "privileged",
            "--mount type=bind,src=/var/run/docker.sock,dst=/s,ro",
            "socket",
            "--mount type=bind,src=/etc/../run/,dst=/s",
            "socket",
            "--mount type=bind,src=/,dst=/s",
            "socket",
            "--runtime process",
            "root",
            "--runtime process --user 00:7",
            "root")
        .forEach(
            (flags, why) ->
                run(CREATE + "none --network net " + flags + " image")
                    .assertFails("cannot restrict", why));
    run(CREATE
            + "none --network net --mount src=v,dst=/s,volume-driver=local,volume-opt=o=bind,volume-opt=device=/run image")
        .assertFails("cannot restrict", "socket");
    meshctl("network create -d macvlan --scope swarm lan");
    run(CREATE + "none --network net --network lan image").assertFails("node-local");
    run(CREATE + "none --network host image").assertFails("host network");
    run(CREATE + "none -p 80:80 image").assertFails("without an overlay");
    run("service create -d --no-resolve-image --container-label " + LIST + "none image")
        .assertFails("deploy.labels");
    for (String item :
        List.of(
            "example.com:443",
            "db",
            "443",
            "public:0",
            "public/8",
            "10.0.0.0/33",
            "10.1:80",
            "fd00::1:53/udp")) {
      run(CREATE + item + " --network net image").assertFails("invalid allow-to item", item);
    }
    meshctl(CREATE + "PUBLIC:icmp,[fd00::1]:53/udp,fd00::/8:1-9,::1 --network net image");
    run("service update -d --cap-add NET_RAW web").assertFails("cannot restrict");
  }

  @Test
  void containersRunOnlyOnEngine28() {
    givenEngine28();
    run(CREATE + "none --network net image").assertFails("Engine 28");
    describeNode(2, NodeRecord.DOCKER, "1.48");
    givenService("web", "--replicas 3 --network net --label " + LIST + "none", "v1");
    assertEquals("0/3/0", spread("web"));
  }

  @Test
  void taskDoesNotGetTheVariableThatManagersOfVersion08Add() {
    givenEngine28(2);
    givenService("web", "--network net --label " + LIST + "none", "v1");
    Services.TaskSpec spec = task().spec();
    List<String> env = List.of("A=1", "io.meshd.allow-to={{needsNewerMeshd}}");
    Services.TaskSpec sent = spec.with(spec.containerSpec().withEnv(env), spec.runtime());

    Services.TaskSpec filled = new TaskTemplates(task(), machine.state()).fill(sent);

    assertEquals(List.of("A=1"), filled.containerSpec().env());
  }

  @Test
  void olderWorkerRunsNoSuchTask() {
    givenEngine28(2);
    describeNode(2, "meshd.log-format", "14");
    run(CREATE + "none --network net image").assertFails("too old on host2");
    describeNode(2, "meshd.log-format", "" + VersionFloor.FORMAT);
    givenService("web", "--network net --label " + LIST + "none", "v1");

    describeNode(2, "meshd.log-format", "14");
    pass(60);
    assertEquals(List.of(), running("web"));
  }

  @Test
  void automaticRollbackRemovesANewListButNotOneThatWasAuditedFirst() {
    givenEngine28(1, 2, 3);
    givenService("web", "--network net --update-failure-action rollback", "v1");
    String restrict = "service update -d --label-add " + LIST + "none ";
    meshctl(restrict + "--args exit=1 web");
    pass(60);
    assertFalse(task().spec().hasRestrictedEgress());

    meshctl(restrict + "--label-add io.meshd.policy-mode=audit web");
    pass(60);
    scriptNewTasks("exit=1");
    meshctl("service update -d --label-rm io.meshd.policy-mode web");
    pass(60);
    assertEquals(new EgressPolicy(List.of(), false), EgressPolicy.of(task(), machine.state()));
  }

  @Test
  void publicExcludesAdvertisedAndFloatingAddresses() {
    givenService("web", "-p published=80,target=80,floating-ip=203.0.113.5", "v1");
    Set<String> excluded = EgressPolicy.notPublic(machine.state());
    assertTrue(excluded.contains("203.0.113.5"));
    machine.state().nodes().values().forEach(node -> assertTrue(excluded.contains(node.address())));
  }

  @Test
  void warnsOfWhatOpensMoreThanItSeems() {
    givenEngine28(1);
    assertWarns(CREATE + "192.168.1.20/24 --network net image", "its whole subnet");
    assertWarns(
        "service update -d --label-add io.meshd.policy-mode=audit web", "suspends any allow-from");
    assertWarns("service update -d --label-rm io.meshd.allow-to web", "can connect anywhere");
  }

  private void assertWarns(String line, String warning) {
    MeshctlResult result = run(line);
    assertTrue(result.exitCode() == 0 && result.err().contains(warning), result::toString);
  }

  @Test
  void doctorNamesTasksThatKeepTheFullSocketDuringAnUpdate() {
    givenEngine28(1);
    givenService(
        "web",
        "--network net --replicas 2 --update-delay 10m --mount type=bind,src=/run/docker.sock,dst=/s",
        "v1");
    meshctl(
        "service update -d --label-add io.meshd.socket=discovery --label-add " + LIST + "none web");
    pass(60);
    assertTrue(
        SocketFindings.of("host1", machine.state())
            .toString()
            .contains("still have the full socket"));
    pass(700);
    assertEquals(List.of(), SocketFindings.of("host1", machine.state()));
  }
}
