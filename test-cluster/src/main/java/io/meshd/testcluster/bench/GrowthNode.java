package io.meshd.testcluster.bench;

import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.DataplaneConfig;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.ForwardingSpec.LocalPort;
import io.meshd.dataplane.ForwardingSpec.Network;
import io.meshd.dataplane.ForwardingSpec.RemoteEndpoint;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.MacAddress;
import io.meshd.dataplane.TapAttachment;
import io.meshd.dataplane.loop.LoopDataplane;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A data plane with one local endpoint, one at its peer, and a number of further remote endpoints
 * that commands set. It runs in the node's namespace, prints {@code ready} when the local
 * endpoint's device eth0 (down, without an address) exists, and answers each line of its input with
 * one line:
 *
 * <pre>
 * GrowthNode VTEP REMOTE-VTEP NETNS-PATH IP REMOTE-IP
 * endpoints N             one network with N remote endpoints
 * networks N              N networks with ten endpoints each
 * -> milliseconds of a change of one endpoint (median of 21), bytes of heap in use
 * changes RATE SECONDS    RATE changes of one endpoint a second
 * -> changes made a second, median and 99th percentile of milliseconds
 * </pre>
 */
public final class GrowthNode {
  private static final int VXLAN_PORT = 4789;
  private static final int LOOPS = 2;
  private static final int PER_NETWORK = 10;
  private static final int CHANGES = 21;

  /** First address of the networks: 10.0.0.0/8. */
  private static final int FIRST_ADDRESS = 0x0a000000;

  /** First address of the endpoints that carry no traffic. */
  private static final int FIRST_SILENT_ENDPOINT = FIRST_ADDRESS + 0x10000;

  private final Dataplane dataplane;
  private final Ipv4Address remote;
  private final LocalPort local;
  private final RemoteEndpoint peer;
  private ForwardingSpec withExtra = ForwardingSpec.EMPTY;
  private ForwardingSpec withoutExtra = ForwardingSpec.EMPTY;

  private GrowthNode(Dataplane dataplane, String[] arguments) {
    this.dataplane = dataplane;
    remote = Ipv4Address.parse(arguments[1]);
    local = new LocalPort("task", address(Ipv4Address.parse(arguments[3]).bits()));
    peer = new RemoteEndpoint(address(Ipv4Address.parse(arguments[4]).bits()), remote);
  }

  public static void main(String[] arguments) throws IOException {
    PrintStream responses = System.out;
    System.setOut(System.err); // Logback's default is to write to System.out
    DataplaneConfig config =
        new DataplaneConfig(Ipv4Address.parse(arguments[0]), VXLAN_PORT, LOOPS);
    try (Dataplane dataplane = LoopDataplane.open(config)) {
      dataplane.attachTap(new TapAttachment("task", Path.of(arguments[2]), "eth0"));
      GrowthNode node = new GrowthNode(dataplane, arguments);
      node.setSize(1, 1);
      responses.println("ready");
      BufferedReader commands =
          new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      for (String line = commands.readLine(); line != null; line = commands.readLine()) {
        responses.println(node.answer(line.split(" ", -1)));
      }
      dataplane.detachTap("task");
    }
  }

  private String answer(String[] command) {
    int number = Integer.parseInt(command[1]);
    return switch (command[0]) {
      case "endpoints" -> setSize(1, number);
      case "networks" -> setSize(number, PER_NETWORK);
      case "changes" -> measureChanges(number, Integer.parseInt(command[2]));
      default -> throw new IllegalArgumentException(String.join(" ", command));
    };
  }

  private String setSize(int networks, int endpoints) {
    withExtra = spec(networks, endpoints, true);
    withoutExtra = spec(networks, endpoints, false);
    double[] millis = new double[CHANGES];
    for (int i = 0; i < millis.length; i++) {
      millis[i] = apply(i);
    }
    System.gc();
    Runtime runtime = Runtime.getRuntime();
    return "%.4f %d"
        .formatted(percentile(millis, 0.5), runtime.totalMemory() - runtime.freeMemory());
  }

  private String measureChanges(int rate, int seconds) {
    double[] millis = new double[rate * seconds];
    long begin = System.nanoTime();
    long between = TimeUnit.SECONDS.toNanos(1) / rate;
    for (int i = 0; i < millis.length; i++) {
      LockSupport.parkNanos(begin + i * between - System.nanoTime());
      millis[i] = apply(i);
    }
    double took = (System.nanoTime() - begin) / 1e9;
    return "%.0f %.4f %.4f"
        .formatted(millis.length / took, percentile(millis, 0.5), percentile(millis, 0.99));
  }

  /** Applies a change and returns the milliseconds until all event loops have it. */
  private double apply(int turn) {
    long begin = System.nanoTime();
    dataplane.apply(turn % 2 == 0 ? withExtra : withoutExtra);
    return (System.nanoTime() - begin) / 1e6;
  }

  private static double percentile(double[] values, double part) {
    double[] sorted = values.clone();
    Arrays.sort(sorted);
    return sorted[(int) (part * (sorted.length - 1))];
  }

  /**
   * @param more whether the network of the local endpoint has one endpoint more
   */
  private ForwardingSpec spec(int networks, int endpoints, boolean more) {
    List<Network> all = new ArrayList<>();
    for (int n = 0; n < networks; n++) {
      List<RemoteEndpoint> remotes = new ArrayList<>();
      if (n == 0) {
        remotes.add(peer);
      }
      int count = endpoints + (more && n == 0 ? 1 : 0);
      while (remotes.size() < count) {
        remotes.add(new RemoteEndpoint(address(FIRST_SILENT_ENDPOINT + remotes.size()), remote));
      }
      all.add(
          new Network(
              "n" + n,
              "n" + n,
              42 + n,
              new Ipv4Address(FIRST_ADDRESS + 1),
              null,
              n == 0 ? List.of(local) : List.of(),
              remotes,
              List.of(remote),
              false));
    }
    return new ForwardingSpec(all);
  }

  private static Address address(int ip) {
    return new Address(new Ipv4Address(ip), new MacAddress(0x0242_0000_0000L | (ip & 0xffffffffL)));
  }
}
