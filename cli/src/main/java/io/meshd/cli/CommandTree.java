package io.meshd.cli;

import io.meshd.api.Paths;
import io.meshd.api.Spelling;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.container.ContainerExec;
import io.meshd.cli.container.ContainerList;
import io.meshd.cli.container.PortForward;
import io.meshd.cli.doctor.DoctorShow;
import io.meshd.cli.endpoint.EndpointAttach;
import io.meshd.cli.endpoint.EndpointDetach;
import io.meshd.cli.endpoint.EndpointList;
import io.meshd.cli.gossip.GossipKeys;
import io.meshd.cli.gossip.GossipMembers;
import io.meshd.cli.gossip.GossipShow;
import io.meshd.cli.http.SshTunnel;
import io.meshd.cli.monitor.MonitorShow;
import io.meshd.cli.network.NetworkConnect;
import io.meshd.cli.network.NetworkCreate;
import io.meshd.cli.network.NetworkDisconnect;
import io.meshd.cli.network.NetworkInspect;
import io.meshd.cli.network.NetworkList;
import io.meshd.cli.network.NetworkPrune;
import io.meshd.cli.network.NetworkRemove;
import io.meshd.cli.network.NetworkUpdate;
import io.meshd.cli.node.NodeDemote;
import io.meshd.cli.node.NodeDrain;
import io.meshd.cli.node.NodeInspect;
import io.meshd.cli.node.NodeList;
import io.meshd.cli.node.NodePromote;
import io.meshd.cli.node.NodePs;
import io.meshd.cli.node.NodeRemove;
import io.meshd.cli.node.NodeUpdate;
import io.meshd.cli.payload.ConfigCreate;
import io.meshd.cli.payload.ConfigInspect;
import io.meshd.cli.payload.ConfigList;
import io.meshd.cli.payload.ConfigRemove;
import io.meshd.cli.payload.SecretCreate;
import io.meshd.cli.payload.SecretInspect;
import io.meshd.cli.payload.SecretList;
import io.meshd.cli.payload.SecretRemove;
import io.meshd.cli.plugin.PluginInstall;
import io.meshd.cli.plugin.PluginRemove;
import io.meshd.cli.service.ServiceAccessShow;
import io.meshd.cli.service.ServiceCreate;
import io.meshd.cli.service.ServiceInspect;
import io.meshd.cli.service.ServiceList;
import io.meshd.cli.service.ServiceLogs;
import io.meshd.cli.service.ServiceMove;
import io.meshd.cli.service.ServicePs;
import io.meshd.cli.service.ServicePublish;
import io.meshd.cli.service.ServiceRebalance;
import io.meshd.cli.service.ServiceRemove;
import io.meshd.cli.service.ServiceRollback;
import io.meshd.cli.service.ServiceRun;
import io.meshd.cli.service.ServiceScale;
import io.meshd.cli.service.ServiceStats;
import io.meshd.cli.service.ServiceUnpublish;
import io.meshd.cli.service.ServiceUpdate;
import io.meshd.cli.stack.StackCommand;
import io.meshd.cli.stack.StackDeploy;
import io.meshd.cli.stack.StackLogs;
import io.meshd.cli.stack.StackRollback;
import io.meshd.cli.stack.StackStart;
import io.meshd.cli.stack.StackStop;
import io.meshd.cli.swarm.SwarmBackup;
import io.meshd.cli.swarm.SwarmCa;
import io.meshd.cli.swarm.SwarmInit;
import io.meshd.cli.swarm.SwarmJoin;
import io.meshd.cli.swarm.SwarmJoinToken;
import io.meshd.cli.swarm.SwarmLeave;
import io.meshd.cli.swarm.SwarmRestore;
import io.meshd.cli.swarm.SwarmRotateKeys;
import io.meshd.cli.swarm.SwarmUnlock;
import io.meshd.cli.swarm.SwarmUnlockKey;
import io.meshd.cli.swarm.SwarmUpdate;
import io.meshd.cli.swarm.migration.SwarmImport;
import io.meshd.cli.system.CountersShow;
import io.meshd.cli.system.EventsShow;
import io.meshd.cli.system.InfoShow;
import io.meshd.cli.system.PageShow;
import io.meshd.cli.system.VersionShow;
import io.meshd.cli.trace.TraceShow;
import io.meshd.cli.traffic.FlowsShow;
import io.meshd.cli.volume.VolumeList;
import io.meshd.cli.volume.VolumeRemove;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/**
 * Maps the words of a command line to the command. A switch, not a map of suppliers: a run loads
 * the class of one command only.
 */
final class CommandTree {
  private CommandTree() {}

  /** A line of help: a command or a group of commands. */
  record Entry(String word, String description) {}

  static @Nullable CliCommand create(String path) {
    return switch (path) {
      case "swarm init" -> new SwarmInit();
      case "swarm backup" -> new SwarmBackup();
      case "swarm import" -> new SwarmImport();
      case "swarm restore" -> new SwarmRestore();
      case "swarm join" -> new SwarmJoin();
      case "swarm ca" -> new SwarmCa();
      case "swarm join-token" -> new SwarmJoinToken();
      case "swarm leave" -> new SwarmLeave();
      case "swarm rotate-keys" -> new SwarmRotateKeys();
      case "swarm unlock" -> new SwarmUnlock();
      case "swarm unlock-key" -> new SwarmUnlockKey();
      case "swarm update" -> new SwarmUpdate();
      case "node ls" -> new NodeList();
      case "node inspect" -> new NodeInspect();
      case "node ps" -> new NodePs();
      case "node rm" -> new NodeRemove();
      case "node promote" -> new NodePromote();
      case "node demote" -> new NodeDemote();
      case "node drain" -> new NodeDrain();
      case "node update" -> new NodeUpdate();
      case "network create" -> new NetworkCreate();
      case "network ls" -> new NetworkList();
      case "network inspect" -> new NetworkInspect();
      case "network prune" -> new NetworkPrune();
      case "network rm" -> new NetworkRemove();
      case "network update" -> new NetworkUpdate();
      case "network connect" -> new NetworkConnect();
      case "network disconnect" -> new NetworkDisconnect();
      case "service access" -> new ServiceAccessShow();
      case "service create" -> new ServiceCreate();
      case "service inspect" -> new ServiceInspect();
      case "service logs" -> new ServiceLogs();
      case "service ls" -> new ServiceList();
      case "service ps" -> new ServicePs();
      case "service publish" -> new ServicePublish();
      case "service rm" -> new ServiceRemove();
      case "service rollback" -> new ServiceRollback();
      case "service run" -> new ServiceRun();
      case "service move" -> new ServiceMove();
      case "service rebalance" -> new ServiceRebalance();
      case "service scale" -> new ServiceScale();
      case "service stats" -> new ServiceStats();
      case "service unpublish" -> new ServiceUnpublish();
      case "service update" -> new ServiceUpdate();
      case "stack deploy" -> new StackDeploy();
      case "stack logs" -> new StackLogs();
      case "stack ls" -> new StackCommand.Ls();
      case "stack ps" -> new StackCommand.Ps();
      case "stack rm" -> new StackCommand.Rm();
      case "stack rollback" -> new StackRollback();
      case "stack services" -> new StackCommand.ServicesOf();
      case "stack start" -> new StackStart();
      case "stack stop" -> new StackStop();
      case "config create" -> new ConfigCreate();
      case "config inspect" -> new ConfigInspect();
      case "config ls" -> new ConfigList();
      case "config rm" -> new ConfigRemove();
      case "secret create" -> new SecretCreate();
      case "secret inspect" -> new SecretInspect();
      case "secret ls" -> new SecretList();
      case "secret rm" -> new SecretRemove();
      case "volume ls" -> new VolumeList();
      case "volume rm" -> new VolumeRemove();
      case "container ls", "ps" -> new ContainerList();
      case "container exec", "exec" -> new ContainerExec();
      case "port-forward" -> new PortForward();
      case "endpoint attach" -> new EndpointAttach();
      case "endpoint detach" -> new EndpointDetach();
      case "endpoint ls" -> new EndpointList();
      case "gossip keys" -> new GossipKeys();
      case "gossip members" -> new GossipMembers();
      case "gossip status" -> new GossipShow();
      case "plugin install" -> new PluginInstall();
      case "plugin rm" -> new PluginRemove();
      case "counters" -> new CountersShow();
      case "doctor" -> new DoctorShow();
      case "events" -> new EventsShow();
      case "flows" -> new FlowsShow();
      case "monitor" -> new MonitorShow();
      case "page" -> new PageShow();
      case "trace" -> new TraceShow();
      case "info" -> new InfoShow();
      case "version" -> new VersionShow();
      default -> null;
    };
  }

  /** Resolves Docker's aliases of a command in a group, such as {@code list} for {@code ls}. */
  static String verb(String noun, String word) {
    return switch (word) {
      case "list" -> "ls";
      case "remove" -> "rm";
      case "ps" -> noun.equals("container") ? "ls" : word;
      default -> word;
    };
  }

  /**
   * Returns a hint to append to the error for a command that meshctl lacks: the docker command that
   * works with the daemon at {@code host}, or the command that was probably meant. Empty if there
   * is none.
   */
  static String alternative(String path, String host) {
    return switch (path) {
      case "logs" -> "\n\nDid you mean 'meshctl service logs'?";
      case "stack config" ->
          "\n\nUse the docker client for this command, which needs no daemon: docker stack config";
      case "inspect", "volume create", "volume inspect", "volume prune" ->
          host.startsWith(SshTunnel.SCHEME)
              ? "\n\nUse the docker client on that node for this command: DOCKER_HOST=unix://%s docker %s"
                  .formatted(Paths.SOCKET, path)
              : "\n\nUse the docker client for this command: DOCKER_HOST=%s docker %s%s"
                  .formatted(host, host.startsWith("tcp://") ? "--tlsverify " : "", path);
      default -> nearest(path).map("\n\nDid you mean 'meshctl %s'?"::formatted).orElse("");
    };
  }

  private static Optional<String> nearest(String path) {
    String[] words = path.split(" ", 2);
    if (words.length == 2) {
      return Spelling.nearest(words[1], verbs(words[0]).stream())
          .map(verb -> words[0] + " " + verb);
    }
    return Stream.of("service", "stack", "node", "swarm")
        .filter(noun -> verbs(noun).contains(path))
        .map(noun -> noun + " " + path)
        .findFirst()
        .or(() -> Spelling.nearest(path, TOP.stream().map(Entry::word)));
  }

  static final List<Entry> TOP =
      List.of(
          new Entry("exec", "Execute a command in a running task"),
          new Entry("port-forward", "Forward local TCP ports to a running task"),
          new Entry("ps", "List tasks on this node"),
          new Entry("config", "Manage Swarm configs"),
          new Entry("container", "Manage tasks on this node"),
          new Entry("endpoint", "Manage network namespaces attached to overlay networks"),
          new Entry("gossip", "Show gossip members, status and keys"),
          new Entry("network", "Manage networks"),
          new Entry("node", "Manage Swarm nodes"),
          new Entry("plugin", "Manage the network driver plugin for an existing Docker Swarm"),
          new Entry("secret", "Manage Swarm secrets"),
          new Entry("service", "Manage Swarm services"),
          new Entry("stack", "Manage Swarm stacks"),
          new Entry("swarm", "Manage Swarm"),
          new Entry("volume", "Manage the named volumes of all nodes"),
          new Entry("counters", "Show this node's counters"),
          new Entry("doctor", "Check nodes and connectivity, and suggest fixes"),
          new Entry("events", "Get real time events from the server"),
          new Entry("flows", "List connections to services, or dropped frames"),
          new Entry("monitor", "Display a live view of problems, nodes, services and events"),
          new Entry("page", "Print the URL of the web dashboard"),
          new Entry("trace", "Trace the path of a packet through the cluster"),
          new Entry("info", "Display system-wide information"),
          new Entry("version", "Show the meshd version information"));

  /** Returns the commands of a group such as {@code service}; empty for any other word. */
  static List<String> verbs(String noun) {
    String verbs =
        switch (noun) {
          case "swarm" ->
              "backup ca import init join join-token leave restore rotate-keys unlock unlock-key"
                  + " update";
          case "node" -> "demote drain inspect ls promote ps rm update";
          case "network" -> "connect create disconnect inspect ls prune rm update";
          case "service" ->
              "access create inspect logs ls move ps publish rebalance rm rollback run scale stats unpublish update";
          case "secret", "config" -> "create inspect ls rm";
          case "stack" -> "deploy logs ls ps rm rollback services start stop";
          case "container" -> "exec ls";
          case "gossip" -> "keys members status";
          case "plugin" -> "install rm";
          case "volume" -> "ls rm";
          case "endpoint" -> "attach detach ls";
          default -> "";
        };
    return verbs.isEmpty() ? List.of() : List.of(verbs.split(" "));
  }

  /** Returns the lines of help for a group. This loads the classes of all its commands. */
  static List<Entry> entries(String noun) {
    return verbs(noun).stream()
        .map(verb -> new Entry(verb, description(noun + " " + verb)))
        .toList();
  }

  private static String description(String path) {
    CliCommand command = Objects.requireNonNull(create(path), path);
    return command.getClass().getAnnotation(Command.class).description()[0];
  }
}
