package io.meshd.daemon.observe.doctor.access;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.TestCluster;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResolverFindingsTest {
  private final TestCluster cluster = TestCluster.of(1);

  private void start(String name, ObjectNode spec) {
    cluster.done(
        TestCluster.createService(
            name, Json.MAPPER.convertValue(spec, Services.ServiceSpec.class)));
    cluster.tasks(name, "n1", name + "1", name + "2");
    cluster.report(TaskState.RUNNING, name + "1", name + "2");
  }

  @ParameterizedTest
  @CsvSource({
    "other, true",
    "app:53/tcp, true",
    "app:54/udp, true",
    "app:53/udp, false",
    "app, false",
    "*:53/udp, false"
  })
  void warnsOnceOfEachResolverThatDeniesTheService(String rule, boolean denied) {
    cluster.done(TestCluster.createNetwork("net", "net"));
    ObjectNode dns = Json.MAPPER.valueToTree(TestCluster.spec("dns", 2, "net"));
    dns.putObject("EndpointSpec")
        .set("Policy", Json.MAPPER.valueToTree(new Services.Policy(List.of(rule), null)));
    start("dns", dns);
    String virtualIp = cluster.service("dns").virtualIps().getFirst().addr().split("/", 2)[0];
    String task = cluster.task("dns1").attachments().getFirst().address();
    ObjectNode app = Json.MAPPER.valueToTree(TestCluster.spec("app", 2, "net"));
    app.withArray("/TaskTemplate/ContainerSpec/DNSConfig/Nameservers")
        .add(virtualIp)
        .add(task)
        .add("2001:db8::53");
    start("app", app);

    String start = "service app: its DNS resolver ";
    String end = " is service dns, whose policy denies it 53/udp";
    assertEquals(
        denied ? List.of(start + virtualIp + end, start + task + end) : List.of(),
        AccessFindings.of("n1", cluster.state()).stream().map(Finding::text).toList());
  }
}
