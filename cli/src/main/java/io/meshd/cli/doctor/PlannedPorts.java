package io.meshd.cli.doctor;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Checkups.Checkup;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Paths;
import io.meshd.cli.command.Session;
import java.util.List;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** Checks this node's DOCKER-USER chain for the ingress ports of services that are to be made. */
public final class PlannedPorts {
  /** Keeps the request line short. */
  private static final int PORTS_PER_REQUEST = 300;

  private PlannedPorts() {}

  /**
   * Prints an error for each rule that would no longer protect a port.
   *
   * @param services as a Docker Engine lists them
   * @return whether there was none
   */
  public static boolean check(Session session, Stream<JsonNode> services) {
    List<Finding> findings =
        services
            .flatMap(service -> service.at("/Endpoint/Ports").valueStream())
            .filter(port -> port.path("PublishMode").asText("ingress").equals("ingress"))
            .map(port -> port.path("PublishedPort").asInt() + "/" + port.path("Protocol").asText())
            .filter(port -> port.matches("[1-9][0-9]*/(tcp|udp)"))
            .gather(Gatherers.windowFixed(PORTS_PER_REQUEST))
            .map(ports -> Paths.LOCAL_DOCTOR + "?ingress-ports=" + String.join(",", ports))
            .flatMap(path -> session.api().get(path, Checkup.class).findings().stream())
            .toList();
    session.out().flush();
    for (Finding finding : findings) {
      session
          .err()
          .printf(
              "error: firewall of %s: %s%n  fix: %s%n",
              finding.node(), finding.text(), finding.mend());
    }
    if (!findings.isEmpty()) {
      session.err().println("Only this node's firewall was checked. Check the other nodes too.");
    }
    return findings.isEmpty();
  }
}
