package io.meshd.daemon.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RestApiTest extends ApiOnSocket {
  @Test
  void servesPingVersionAndInfo() throws IOException {
    RawHttpClient.Answer ping = call("HEAD", "/_ping", "");
    assertEquals("active/manager", ping.headers().get("swarm"));
    assertEquals("1.55", ping.headers().get("api-version"));
    assertEquals("OK", call("GET", "/_ping", "").text());
    assertEquals("1.55", get("/version").path("ApiVersion").asText());
    assertEquals("29.7.0", get("/version").path("Version").asText());
    JsonNode component = get("/version").path("Components").path(0);
    assertEquals(
        "meshd 0.1.0", component.path("Name").asText() + " " + component.path("Version").asText());
    assertEquals("29.7.0", get("/info").path("ServerVersion").asText());
    assertEquals("0.1.0", get("/info").path("MeshdVersion").asText());
    JsonNode swarm = get("/v1.47/info").path("Swarm");
    assertEquals("n1", swarm.path("NodeID").asText());
    assertEquals("active", swarm.path("LocalNodeState").asText());
    assertEquals(3, swarm.path("Nodes").asInt());
    assertEquals(1, swarm.path("Managers").asInt());
    assertEquals(7, get("/mesh/v1/counters").path("Counters").path("frames-forwarded").asInt());
  }

  @Test
  void refusesPortOfAnotherProcess() throws IOException {
    String published = SERVICE.replace("8080", "8099");
    createNetwork();
    assertRefused(
        400,
        "rpc error: code = FailedPrecondition desc = port 8099/tcp on node host1 is already in use"
            + " by nginx (PID 812)",
        "POST",
        "/services/create",
        published);
    assertEquals(0, get("/services").size());
  }

  /** The Engine's docker-proxy has the port until the container of the old task has ended. */
  @Test
  void acceptsHostModePortOfTaskThatEnds() throws IOException {
    String published = SERVICE.replace("8080", "8099");
    runService(SERVICE.replace("8080", "0").replace("ingress", "host"));
    TaskRecord.Status running =
        new TaskRecord.Status(
            TaskState.RUNNING,
            TestCluster.AT,
            null,
            null,
            17,
            null,
            List.of(new Services.PortConfig(null, "tcp", 80, 8099, "host")),
            null,
            null,
            null);
    machine.done(
        new Command.ReportTasks(TestCluster.AT, List.of(new Command.Report("task1", running))));
    String other = published.replace("\"web\"", "\"other\"");
    assertEquals(400, call("POST", "/services/create", other).status());
    assertEquals(200, call("DELETE", "/services/web", "").status());
    RawHttpClient.Answer created = call("POST", "/services/create", published);
    assertEquals(201, created.status(), created.text());
  }

  @Test
  void createsShowsAndRemovesNetworks() throws IOException {
    String id = createNetwork();
    assertEquals(25, id.length());
    assertEquals(
        java.util.Set.of("ingress", "ov1", "bridge", "docker_gwbridge", "host", "none"),
        java.util.Set.copyOf(values(get("/networks"), "Name")));
    JsonNode network = get("/networks/ov1?scope=swarm");
    assertEquals("overlay", network.path("Driver").asText());
    assertEquals("swarm", network.path("Scope").asText());
    assertEquals(
        "10.0.1.0/24", network.path("IPAM").path("Config").path(0).path("Subnet").asText());
    assertEquals(
        "4097",
        network.path("Options").path("com.docker.network.driver.overlay.vxlanid_list").asText());
    assertEquals(
        "172.18.0.0/16",
        get("/networks/docker_gwbridge")
            .path("IPAM")
            .path("Config")
            .path(0)
            .path("Subnet")
            .asText());
    assertEquals(
        List.of("ov1"), values(get("/networks?" + filters("{\"name\":{\"ov\":true}}")), "Name"));
    assertEquals(
        List.of("ov1"), values(get("/networks?" + filters("{\"dangling\":[\"true\"]}")), "Name"));
    assertEquals(4, get("/networks?" + filters("{\"scope\":[\"local\"]}")).size());
    assertRefused(
        409,
        "network with name ov1 already exists",
        "POST",
        "/networks/create",
        "{\"Name\":\"ov1\",\"Driver\":\"overlay\"}");
    assertRefused(
        409,
        "network with name bridge already exists",
        "POST",
        "/networks/create",
        "{\"Name\":\"bridge\",\"Driver\":\"overlay\"}");
    assertRefused(404, "network nope not found", "GET", "/networks/nope", "");
    assertRefused(404, "network nope not found", "DELETE", "/networks/nope", "");
    assertRefused(
        403,
        "bridge is a pre-defined network and cannot be removed",
        "DELETE",
        "/networks/bridge",
        "");
    assertRefused(400, "invalid JSON: Name: is required", "POST", "/networks/create", "{}");
    assertRefused(
        400,
        "invalid filter 'colour'",
        "GET",
        "/networks?" + filters("{\"colour\":[\"red\"]}"),
        "");
    assertEquals(204, call("DELETE", "/networks/" + id.substring(0, 8), "").status());
  }

  @Test
  void newNetworkLeavesItsSubnetToEndingTask() throws IOException {
    runService(SERVICE);
    assertEquals("10.0.1.0/24", machine.network("ov1").subnet());
    assertEquals(200, call("DELETE", "/services/web", "").status());
    assertEquals(204, call("DELETE", "/networks/ov1", "").status());
    machine.report(TaskState.SHUTDOWN, "task1");
    createNetwork();
    assertEquals("10.0.2.0/24", machine.network("ov1").subnet());
    machine.report(TaskState.SHUTDOWN, "task2");
    assertEquals(204, call("DELETE", "/networks/ov1", "").status());
    createNetwork();
    assertEquals("10.0.1.0/24", machine.network("ov1").subnet());
  }

  @Test
  void createsUpdatesAndRemovesServices() throws IOException {
    String id = createService();
    JsonNode service = get("/services/web?insertDefaults=true");
    assertEquals(id, service.path("ID").asText());
    assertEquals(
        "any",
        service.path("Spec").path("TaskTemplate").path("RestartPolicy").path("Condition").asText());
    assertEquals(
        8080, service.path("Endpoint").path("Ports").path(0).path("PublishedPort").asInt());
    assertTrue(
        values(service.path("Endpoint").path("VirtualIPs"), "Addr").stream()
            .anyMatch(address -> address.matches("10\\.0\\.1\\.[0-9]+/24")),
        service.toString());
    long version = service.path("Version").path("Index").asLong();
    JsonNode listed = get("/services?status=true").path(0);
    assertEquals(2, listed.path("ServiceStatus").path("DesiredTasks").asInt());
    assertRefused(
        409,
        "rpc error: code = AlreadyExists desc = name conflicts with an existing object: service web"
            + " already exists",
        "POST",
        "/services/create",
        SERVICE);
    assertRefused(
        500,
        "rpc error: code = Unknown desc = update out of sequence",
        "POST",
        "/services/web/update?version=1",
        SERVICE);
    assertRefused(400, "invalid service version ''", "POST", "/services/web/update", SERVICE);
    assertRefused(404, "service nope not found", "GET", "/services/nope", "");
    assertRefused(
        400,
        "invalid JSON: EndpointSpec.Ports[0].TargetPort: must be an integer",
        "POST",
        "/services/create",
        SERVICE.replace("\"TargetPort\":80", "\"TargetPort\":\"80\""));
    assertRefused(
        400,
        "rpc error: code = InvalidArgument desc = EndpointSpec: port published with ingress mode"
            + " can't be used with dnsrr mode",
        "POST",
        "/services/create",
        SERVICE.replace("\"vip\"", "\"dnsrr\"").replace("web", "two"));
    RawHttpClient.Answer updated =
        call(
            "POST",
            "/services/web/update?version=" + version,
            SERVICE.replace("\"Replicas\":2", "\"Replicas\":3"));
    assertEquals("{\"Warnings\":null}\n", updated.text());
    assertEquals(
        3,
        get("/services/web").path("Spec").path("Mode").path("Replicated").path("Replicas").asInt());
    assertTrue(get("/services?" + filters("{\"mode\":[\"global\"]}")).isEmpty());
    assertEquals(200, call("DELETE", "/services/web", "").status());
    assertRefused(404, "service web not found", "DELETE", "/services/web", "");
  }

  @Test
  void generatesMissingServiceName() throws IOException {
    createNetwork();
    RawHttpClient.Answer created =
        call("POST", "/services/create", SERVICE.replace("\"Name\":\"web\",", ""));
    assertEquals(201, created.status(), created.text());
    assertTrue(
        get("/services").path(0).path("Spec").path("Name").asText().matches("[a-z]+_[a-z]+"));
  }

  @Test
  void showsTasksInDockersShape() throws IOException {
    String id = createService();
    machine.done(
        new Command.CreateTasks(
            TestCluster.AT,
            id,
            List.of(
                new Command.NewTask("task1", 1, "n1", TaskState.RUNNING, null),
                new Command.NewTask("task2", 2, "n2", TaskState.RUNNING, null))));
    machine.report(TaskState.RUNNING, "task1", "task2");
    JsonNode tasks =
        get("/tasks?" + filters("{\"service\":{\"web\":true},\"_up-to-date\":{\"true\":true}}"));
    assertEquals(2, tasks.size());
    JsonNode task = tasks.path(0);
    assertEquals("running", task.path("Status").path("State").asText());
    String address = task.path("NetworksAttachments").path(0).path("Addresses").path(0).asText();
    assertTrue(address.matches("10\\.0\\.1\\.[0-9]+/24"), address);
    assertEquals("serve", task.path("Spec").path("ContainerSpec").path("Command").path(0).asText());
    assertEquals(1, get("/tasks?" + filters("{\"node\":[\"self\"]}")).size());
    assertEquals(2, get("/tasks?" + filters("{\"desired-state\":[\"Running\"]}")).size());
    assertEquals(0, get("/tasks?" + filters("{\"desired-state\":[\"remove\"]}")).size());
    assertRefused(
        400,
        "Invalid desired-state filter: 'up'",
        "GET",
        "/tasks?" + filters("{\"desired-state\":[\"up\"]}"),
        "");
    assertEquals("task2", get("/tasks/task2").path("ID").asText());
    assertRefused(
        404, "service nope not found", "GET", "/tasks?" + filters("{\"service\":[\"nope\"]}"), "");
    assertRefused(400, "task task is ambiguous (2 matches found)", "GET", "/tasks/task", "");
    JsonNode network = get("/networks/ov1");
    assertEquals(address, network.path("Containers").path("task1").path("IPv4Address").asText());
    assertTrue(network.path("Containers").path("task2").isMissingNode());
    assertEquals(
        2, get("/services?status=true").path(0).path("ServiceStatus").path("RunningTasks").asInt());
    assertRefused(
        409,
        "task web.2 runs on node host2: run the command on that node",
        "POST",
        "/containers/web.2/exec",
        "{\"Cmd\":[\"sh\"]}");
    assertRefused(
        404, "No such container: nope", "POST", "/containers/nope/exec", "{\"Cmd\":[\"sh\"]}");
    assertRefused(404, "No such exec instance: nope", "GET", "/exec/nope/json", "");
    assertRefused(
        400,
        "Bad parameters: you must choose at least one stream",
        "GET",
        "/services/web/logs",
        "");
    assertTrue(network.path("Containers").has("lb-ov1"), network.toString());
    machine.report(TaskState.COMPLETE, "task1");
    // Clients disconnect whatever they find here before they remove the network.
    assertEquals(0, get("/networks/ov1").path("Containers").size());
  }

  @Test
  void taskThatNobodyFollowsIsToShutDown() throws IOException {
    createNetwork();
    String id = call("POST", "/services/create", SERVICE).json().path("ID").asText();
    machine.done(
        new Command.CreateTasks(
            TestCluster.AT,
            id,
            List.of(new Command.NewTask("task1", 1, "n1", TaskState.RUNNING, null))));
    machine.report(TaskState.COMPLETE, "task1");
    machine.done(new Command.SetDesiredState(TestCluster.AT, List.of("task1"), TaskState.COMPLETE));
    JsonNode tasks = get("/tasks?" + filters("{\"desired-state\":[\"shutdown\"]}"));
    assertEquals(List.of("task1"), values(tasks, "ID"));
    assertEquals("shutdown", tasks.path(0).path("DesiredState").asText());
    assertEquals("complete", tasks.path(0).path("Status").path("State").asText());
  }

  @Test
  void showsJobsInDockersShape() throws IOException {
    createNetwork();
    String job =
        SERVICE.replace(
            "\"Replicated\":{\"Replicas\":2}",
            "\"ReplicatedJob\":{\"MaxConcurrent\":2,\"TotalCompletions\":3}");
    String id = call("POST", "/services/create", job).json().path("ID").asText();
    machine.done(
        new Command.CreateTasks(
            TestCluster.AT,
            id,
            List.of(
                new Command.NewTask("task1", 0, "n1", TaskState.RUNNING, null),
                new Command.NewTask("task2", 1, "n2", TaskState.RUNNING, null)),
            0L));
    machine.report(TaskState.RUNNING, "task1");
    machine.report(TaskState.COMPLETE, "task2");
    JsonNode listed = get("/services?status=true&" + filters("{\"mode\":[\"replicated-job\"]}"));
    assertEquals(
        "{\"RunningTasks\":1,\"DesiredTasks\":2,\"CompletedTasks\":1}",
        listed.path(0).path("ServiceStatus").toString());
    assertEquals(0, listed.path(0).path("JobStatus").path("JobIteration").path("Index").asInt(9));
    JsonNode shown = get("/services/web?insertDefaults=true").path("Spec");
    assertEquals(
        "{\"ReplicatedJob\":{\"MaxConcurrent\":2,\"TotalCompletions\":3}}",
        shown.path("Mode").toString());
    assertTrue(shown.path("UpdateConfig").isMissingNode());
    JsonNode tasks = get("/tasks?" + filters("{\"desired-state\":[\"complete\"]}"));
    assertEquals(List.of("task1", "task2"), values(tasks, "ID"));
    assertEquals("{\"Index\":0}", tasks.path(0).path("JobIteration").toString());
    machine.done(new Command.SetDesiredState(TestCluster.AT, List.of("task1"), TaskState.COMPLETE));
    machine.report(TaskState.FAILED, "task1");
    assertEquals("shutdown", get("/tasks/task1").path("DesiredState").asText());
    String update = "/services/web/update?version=" + machine.service("web").version();
    assertEquals("{\"Warnings\":null}", call("POST", update, job).text().strip());
    assertEquals(
        1, get("/services/web").path("JobStatus").path("JobIteration").path("Index").asInt());
  }

  @Test
  void showsAndChangesNodes() throws IOException {
    assertEquals(3, get("/nodes").size());
    JsonNode manager = get("/nodes/host1");
    assertTrue(manager.path("ManagerStatus").path("Leader").asBoolean());
    assertEquals("ready", manager.path("Status").path("State").asText());
    assertEquals(2, get("/nodes?" + filters("{\"role\":[\"worker\"]}")).size());
    assertEquals(
        1,
        get("/nodes?" + filters("{\"role\":[\"Manager\"],\"membership\":[\"ACCEPTED\"]}")).size());
    JsonNode node = get("/nodes/host2");
    String update = "/nodes/n2/update?version=" + node.path("Version").path("Index").asLong();
    assertEquals(
        200,
        call(
                "POST",
                update,
                "{\"Role\":\"worker\",\"Availability\":\"drain\",\"Labels\":{\"k\":\"v\"}}")
            .status());
    assertEquals("drain", get("/nodes/n2").path("Spec").path("Availability").asText());
    assertEquals(1, get("/nodes?" + filters("{\"node.label\":[\"k=v\"]}")).size());
    assertRefused(404, "node nope not found", "GET", "/nodes/nope", "");
    assertRefused(400, "invalid JSON: Role: is required", "POST", update, "{}");
  }

  /** The state already has a second manager, but the log has only the first. */
  @Test
  void keepsOnlyManagerUntilNextOneHasJoined() throws IOException {
    String update = "/nodes/%s/update?version=";
    long other = get("/nodes/n2").path("Version").path("Index").asLong();
    String manager = "{\"Role\":\"manager\",\"Availability\":\"active\"}";
    assertEquals(200, call("POST", update.formatted("n2") + other, manager).status());
    long only = get("/nodes/n1").path("Version").path("Index").asLong();
    assertRefused(
        400,
        "rpc error: code = FailedPrecondition desc = can't remove member from the raft: this would"
            + " result in a loss of quorum",
        "POST",
        update.formatted("n1") + only,
        "{\"Role\":\"worker\",\"Availability\":\"active\"}");
  }

  /** Docker's client reads a record, asks a registry for minutes, and sends the spec back. */
  @Test
  void clientThatMissedOnlyTheLeadersChangesMayUpdate() throws IOException {
    String id = createService();
    JsonNode read = get("/services/web");
    String update = "/services/web/update?version=" + read.path("Version").path("Index").asLong();
    Services.UpdateStatus status = new Services.UpdateStatus("updating", null, null, "begun");
    machine.done(new Command.SetUpdateStatus(TestCluster.AT, id, status));
    assertEquals(200, call("POST", update, read.path("Spec").toString()).status());
    String scaled = read.path("Spec").toString().replace("\"Replicas\":2", "\"Replicas\":3");
    assertEquals(200, call("POST", update, scaled).status());
    // The client that sends this has not seen the third replica.
    assertRefused(
        500,
        "rpc error: code = Unknown desc = update out of sequence",
        "POST",
        update,
        read.path("Spec").toString());
    assertEquals(3, get("/services/web").at("/Spec/Mode/Replicated/Replicas").asInt());

    // Another leader may have shown another spec with a version that nobody has read here.
    long last = get("/services/web").path("Version").path("Index").asLong();
    for (String word : List.of("updating", "completed")) {
      Services.UpdateStatus next = new Services.UpdateStatus(word, null, null, word);
      machine.done(new Command.SetUpdateStatus(TestCluster.AT, id, next));
    }
    assertRefused(
        500,
        "rpc error: code = Unknown desc = update out of sequence",
        "POST",
        "/services/web/update?version=" + (last + 1),
        scaled);
    assertEquals(200, call("POST", "/services/web/update?version=" + last, scaled).status());

    long node = get("/nodes/host2").path("Version").path("Index").asLong();
    machine.done(
        new Command.SetNodeStatus(TestCluster.AT, "n2", NodeRecord.NodeState.DOWN, "silent"));
    String drain = "{\"Role\":\"worker\",\"Availability\":\"drain\"}";
    assertEquals(200, call("POST", "/nodes/n2/update?version=" + node, drain).status());
    String active = drain.replace("drain", "active");
    assertRefused(
        500,
        "rpc error: code = Unknown desc = update out of sequence",
        "POST",
        "/nodes/n2/update?version=" + node,
        active);
  }

  @Test
  void rotatesJoinTokens() throws IOException {
    JsonNode swarm = get("/swarm");
    long version = swarm.path("Version").path("Index").asLong();
    assertEquals("WT", swarm.path("JoinTokens").path("Worker").asText());
    assertEquals(
        200,
        call("POST", "/swarm/update?version=" + version + "&rotateWorkerToken=true", "{}")
            .status());
    assertEquals(25, get("/swarm").path("JoinTokens").path("Worker").asText().length());
    assertEquals("MT", get("/swarm").path("JoinTokens").path("Manager").asText());
    assertRefused(
        500,
        "rpc error: code = Unknown desc = update out of sequence",
        "POST",
        "/swarm/update?version=" + version + "&rotateWorkerToken=true",
        "{}");
  }

  @Test
  void refusesClusterCallsOutsideACluster() throws IOException {
    serve(TestSwarm.inactive());
    for (String path : List.of("/services", "/nodes", "/tasks", "/swarm", "/mesh/v1/endpoints")) {
      assertRefused(503, ClusterAccess.NO_SWARM, "GET", path, "");
    }
    assertEquals(4, get("/networks").size());
    assertEquals("inactive", call("GET", "/_ping", "").headers().get("swarm"));
    assertRefused(503, "This node is not part of a swarm", "POST", "/swarm/leave", "");
    assertEquals("\"newnode\"\n", call("POST", "/swarm/init", "{}").text());
    assertRefused(
        400,
        "invalid JSON: JoinToken: is required",
        "POST",
        "/swarm/join",
        "{\"RemoteAddrs\":[\"a\"]}");
  }

  @Test
  void forwardsCallsToLeader() throws IOException {
    createNetwork();
    TestSwarm worker = TestSwarm.worker(machine);
    serve(worker);
    assertRefused(503, ClusterAccess.WORKER, "GET", "/services", "");
    assertEquals("ov1", get("/networks/ov1").path("Name").asText());
    assertEquals("/mesh/v1/endpoints", get("/mesh/v1/endpoints").path("forwarded").asText());
    serve(TestSwarm.follower(machine));
    assertEquals("/services", get("/services").path("forwarded").asText());
  }

  @Test
  void attachesEndpointsOfThisNode() throws IOException {
    RawHttpClient.Answer created =
        call(
            "POST",
            "/networks/create",
            "{\"Name\":\"att\",\"Driver\":\"overlay\",\"Attachable\":true}");
    assertEquals(201, created.status());
    RawHttpClient.Answer attached =
        call(
            "POST",
            "/mesh/v1/endpoints",
            "{\"Network\":\"att\",\"Name\":\"e1\",\"Netns\":\"/proc/self/ns/net\"}");
    assertEquals(201, attached.status(), attached.text());
    assertEquals("n1", attached.json().path("NodeID").asText());
    assertEquals(1, get("/mesh/v1/endpoints").size());
    assertRefused(
        400,
        "exactly one of Netns and Pid is required",
        "POST",
        "/mesh/v1/endpoints",
        "{\"Network\":\"att\"}");
    assertRefused(
        404,
        "there is no network namespace /run/netns/none on this node",
        "POST",
        "/mesh/v1/endpoints",
        "{\"Network\":\"att\",\"Netns\":\"/run/netns/none\"}");
    assertEquals(204, call("DELETE", "/mesh/v1/endpoints/e1", "").status());
  }

  @Test
  void explainsMissingEngine() throws IOException {
    RawHttpClient.Answer answer = call("POST", "/v1.41/containers/create?name=x", "{}");
    assertEquals(503, answer.status());
    assertTrue(
        answer.message().startsWith("this needs a Docker Engine, but none is listening on "),
        answer.message());
    assertEquals(503, call("GET", "/images/json", "").status());
    assertRefused(404, "page not found", "GET", "/swarm/nothing", "");
    assertRefused(404, "No such container: abc", "POST", "/containers/abc/stop", "");
  }

  @Test
  void networkWithoutPublishedPortsListsNodeWithGatewayAddress() throws IOException {
    runService(SERVICE.replace("\"ingress\"", "\"host\""));

    JsonNode own = get("/networks/ov1").at("/Containers/lb-ov1");

    assertEquals("ov1-endpoint", own.path("Name").asText());
    assertEquals(machine.network("ov1").gateway() + "/24", own.path("IPv4Address").asText());
  }

  @Test
  void nodeListsPluginsOfItsEngine() throws IOException {
    labelEngine("meshd.plugins", "Log=syslog,Volume=nfs:latest");

    assertEquals(
        List.of("syslog", "nfs:latest"),
        values(get("/nodes/n1").at("/Description/Engine/Plugins"), "Name"));
  }
}
