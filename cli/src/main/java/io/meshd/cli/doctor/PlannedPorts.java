package io.meshd.cli.doctor;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Checkups.Checkup;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.Paths;
import io.meshd.cli.command.Session;
import io.meshd.cli.http.ApiFailure;
import java.util.List;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** Checks the nodes' DOCKER-USER chains for the ingress ports of services that are to be made. */
public final class PlannedPorts {
  /** Keeps the request line short. */
  private static final int PORTS_PER_REQUEST = 300;

  private PlannedPorts() {}

  /**
   * Prints an error for each rule that would no longer protect a port, and a warning that names the
   * nodes that were not checked.
   *
   * @param services as a Docker Engine lists them
   * @param nodes of the Docker Swarm
   * @return whether there was no error
   */
  public static boolean check(Session session, Stream<JsonNode> services, Stream<JsonNode> nodes) {
    List<Checkup> checkups =
        services
            .flatMap(service -> service.at("/Endpoint/Ports").valueStream())
            .filter(port -> port.path("PublishMode").asText("ingress").equals("ingress"))
            .map(port -> port.path("PublishedPort").asInt() + "/" + port.path("Protocol").asText())
            .filter(port -> port.matches("[1-9][0-9]*/(tcp|udp)"))
            .gather(Gatherers.windowFixed(PORTS_PER_REQUEST))
            .map(ports -> examine(session, "?ingress-ports=" + String.join(",", ports)))
            .toList();
    List<Finding> findings = checkups.stream().flatMap(one -> one.findings().stream()).toList();
    session.out().flush();
    for (Finding finding : findings) {
      session
          .err()
          .printf(
              "%s: firewall of %s: %s%n  fix: %s%n",
              finding.result() == Result.ERROR ? "error" : "warning",
              finding.node(),
              finding.text(),
              finding.mend());
    }
    List<String> unchecked =
        nodes
            .map(node -> node.at("/Description/Hostname").asText())
            .filter(name -> checkups.stream().anyMatch(one -> !one.nodes().contains(name)))
            .toList();
    if (!unchecked.isEmpty()) {
      session
          .err()
          .printf(
              "warning: the firewall of %s was not checked%n  fix: run `meshctl swarm import"
                  + " --dry-run FILE` there before the node joins, or `meshctl doctor` after the import%n",
              String.join(", ", unchecked));
    }
    return findings.stream().noneMatch(finding -> finding.result() == Result.ERROR);
  }

  /** Asks the whole cluster or, if there is none yet, this node. */
  private static Checkup examine(Session session, String query) {
    for (String path : List.of(Paths.DOCTOR, Paths.LOCAL_DOCTOR)) {
      try {
        return session.api().get(path + query, Checkup.class);
      } catch (ApiFailure _) {
        // The nodes are reported as not checked.
      }
    }
    return new Checkup(List.of(), List.of());
  }
}
