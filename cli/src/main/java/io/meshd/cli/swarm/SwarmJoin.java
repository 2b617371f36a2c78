package io.meshd.cli.swarm;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Paths;
import io.meshd.api.Swarm;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(description = "Join a swarm as a node and/or manager")
public final class SwarmJoin extends CliCommand {
  @Mixin MemberFlags member = new MemberFlags();

  @Option(names = "--token", paramLabel = "string", description = "Token for entry into the swarm")
  String token = "";

  @Override
  public Arguments rule() {
    return Arguments.exactly(1, "[OPTIONS] HOST:PORT");
  }

  @Override
  public int run() {
    JsonNode joined =
        api()
            .post(
                Paths.SWARM + "/join",
                new Swarm.JoinRequest(
                    member.listenAddr,
                    member.advertiseAddr,
                    member.dataPathAddr,
                    List.of(argument(0)),
                    token,
                    member.availability()),
                JsonNode.class);
    for (JsonNode warning : joined.path("Warnings")) {
      session().err().println("WARNING: " + warning.asText());
    }
    Swarm.SystemInfo info = api().get(Paths.INFO, Swarm.SystemInfo.class);
    String role = info.swarm().controlAvailable() ? "manager" : "worker";
    out().println("This node joined a swarm as a " + role + ".");
    return 0;
  }
}
