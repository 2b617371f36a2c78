package io.meshd.testcluster.bench;

import io.meshd.api.HostAndPort;
import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.daemon.network.ingress.Ingress;
import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.network.ingress.IngressPort.Backend;
import io.meshd.daemon.network.ingress.PreservationConfig;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs the ingress without the rest of meshd. Its backends are reached from the network namespace
 * NODE-NETNS, for instance that of the underlay.
 *
 * <pre>IngressBench NODE-NETNS LOOPS PORT=ADDRESS:PORT[,ADDRESS:PORT...] ...</pre>
 *
 * <p>Listens in the namespace that the program was started in, prints {@code ready}, runs until its
 * standard input ends, and then prints its counters, one {@code NAME VALUE} a line. Exits with code
 * 1 if a port is taken.
 */
public final class IngressBench {
  private IngressBench() {}

  public static void main(String[] arguments) throws IOException {
    List<IngressPort> ports = new ArrayList<>();
    for (String argument : List.of(arguments).subList(2, arguments.length)) {
      ports.add(port(argument));
    }
    try (Ingress ingress =
        Ingress.open(
            Netns.threadFactory(Path.of(arguments[0])),
            Integer.parseInt(arguments[1]),
            SocketKeeper.none(),
            SocketKeeper.none(),
            InetAddress.getLoopbackAddress())) {
      ingress.apply(ports);
      if (!ingress.bindErrors().isEmpty()) {
        ingress.bindErrors().forEach(error -> System.err.println(error.message()));
        System.exit(1);
      }
      System.out.println("ready");
      while (System.in.read() >= 0) {
        // only the end of the input matters
      }
      ingress.counters().forEach((name, value) -> System.out.println(name + " " + value));
    }
  }

  private static IngressPort port(String argument) {
    int equals = argument.indexOf('=');
    int published = Integer.parseInt(argument.substring(0, equals));
    List<Backend> backends = new ArrayList<>();
    for (String backend : argument.substring(equals + 1).split(",", -1)) {
      HostAndPort task = HostAndPort.split(backend);
      backends.add(new Backend(backend, task.host(), null, task.portNumber(), 100, false, 0));
    }
    return new IngressPort(
        IngressPort.Protocol.TCP,
        published,
        null,
        "bench",
        IngressPort.ClientAddress.SNAT,
        PreservationConfig.NONE,
        IngressPort.Balancing.DEFAULT,
        backends,
        /* wantsTasks= */ true,
        /* floating= */ false,
        null);
  }
}
