package io.meshd.cli.swarm;

import io.meshd.api.FixedText;
import io.meshd.api.Paths;
import io.meshd.api.Swarm;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(description = "Initialize a swarm")
public final class SwarmInit extends CliCommand {
  @Mixin MemberFlags member = new MemberFlags();

  @Mixin SettingFlags settings = new SettingFlags();
  @Mixin FlowCacheFlag flowCache = new FlowCacheFlag();

  @Option(
      names = "--data-path-port",
      paramLabel = "uint32",
      description = "Port number to use for data path traffic (1024 - 49151)")
  @Nullable Long dataPathPort;

  @Option(
      names = "--default-addr-pool",
      paramLabel = "ipNetSlice",
      split = ",",
      description = "default address pool in CIDR format")
  @Nullable List<String> defaultAddrPool;

  @Option(
      names = "--default-addr-pool-mask-length",
      paramLabel = "uint32",
      description = "default address pool subnet mask length")
  Long maskLength = 24L;

  @Option(
      names = "--force-new-cluster",
      description = "Force create a new cluster from current state")
  boolean forceNewCluster;

  @Option(
      names = "--autolock",
      description =
          "Enable manager autolocking (requiring an unlock key to start a stopped manager)")
  boolean autolock;

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public Set<String> unsupportedFlags() {
    return Set.of("external-ca");
  }

  /** Returns the node's ID. Where the daemon found no address, the error names the flag for it. */
  private String init(Swarm.InitRequest request) {
    try {
      return api().post(Paths.SWARM + "/init", request, String.class);
    } catch (Failure e) {
      boolean noAddress =
          e.text().contains(FixedText.SEVERAL_OWN_ADDRESSES.text())
              || e.text().contains(FixedText.NO_OWN_ADDRESS.text());
      throw noAddress
          ? new Failure(e.text() + " - specify one with --advertise-addr", e.exitCode())
          : e;
    }
  }

  @Override
  public int run() {
    Map<String, Object> spec = new TreeMap<>(settings.bySection());
    spec.putAll(flowCache.field());
    if (settings.volumeWait != null) {
      spec.put(Swarm.VOLUME_WAIT, settings.volumeWait.nanos());
    }
    String nodeId =
        init(
            new Swarm.InitRequest(
                member.listenAddr,
                member.advertiseAddr,
                member.dataPathAddr,
                port(),
                defaultAddrPool,
                Math.toIntExact(Math.min(maskLength, Integer.MAX_VALUE)),
                forceNewCluster,
                spec,
                autolock,
                member.availability()));
    Integer port = forceNewCluster ? null : port();
    String warning = port == null ? null : Swarm.dataPathPortWarning(port);
    if (warning != null) {
      session()
          .err()
          .println(
              "WARNING: "
                  + warning
                  + ". The port cannot be changed later: run"
                  + " 'meshctl swarm leave --force' now, and initialize the swarm with a lower one");
    }
    out().printf("Swarm initialized: current node (%s) is now a manager.%n%n", nodeId);
    JoinInstructions.print(session(), nodeId, true);
    out()
        .println(
            "To add a manager to this swarm, run 'meshctl swarm join-token manager' and follow the"
                + " instructions.");
    if (autolock) {
      UnlockInstructions.print(out(), UnlockInstructions.key(api()));
    }

    return 0;
  }

  private @Nullable Integer port() {
    if (dataPathPort == null) {
      return null;
    }
    if (dataPathPort > 0xffff) {
      throw new Failure("Error response from daemon: invalid data path port " + dataPathPort);
    }
    return dataPathPort.intValue();
  }
}
