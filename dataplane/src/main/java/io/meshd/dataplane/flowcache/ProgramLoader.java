package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.DataplaneConfig;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.sys.netlink.TrafficControl;
import io.meshd.dataplane.vxlan.PathTable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the programs for the first port that needs them, or finds why this node cannot have them.
 * Callers hold the data plane's lock, except for {@link #programs} and {@link #use}.
 */
final class ProgramLoader implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ProgramLoader.class);

  /** Its index is the same in every network namespace. */
  private static final int LOOPBACK = 1;

  /** How long new ports get no veth after a refusal, whose cause may pass. */
  private static final long REFUSED_NANOS = Duration.ofMinutes(5).toNanos();

  private final boolean wanted;
  private final Path host;
  private final IpAddress local;
  private final int flowCapacity;
  private volatile @Nullable Programs programs;
  private volatile PathTable paths;

  /** Causes of refusals that the log has. */
  private final Set<String> reported = new HashSet<>();

  /** When loading last failed; null after a success. */
  private @Nullable Long refusedSince;

  /** The reason for that. */
  private @Nullable String refusal;

  /** What {@link #checkInterface} last found against the interface; null if it suits. */
  private @Nullable String obstacle;

  private long checkedAt;

  ProgramLoader(DataplaneConfig config, Path host, PathTable paths) {
    this.host = host;
    this.paths = paths;
    wanted = !config.flowCache().isZero();
    local = config.local();
    flowCapacity = wanted ? config.flowCapacity() : 1;
  }

  Programs load() throws IOException {
    Programs loaded = programs;
    if (loaded == null) {
      loaded = new Programs(flowCapacity, wanted ? PreservedTable.MOST : 1);
      programs = loaded;
      loaded.use(paths);
    }
    return loaded;
  }

  /** Whether a new port gets a veth. Says once why not, if that is against the setting. */
  boolean canCreateVeth(boolean firstPort) {
    if (!wanted || (refusedSince != null && System.nanoTime() - refusedSince < REFUSED_NANOS)) {
      return false;
    }
    try {
      if (!(local instanceof Ipv4Address)) {
        throw new IOException("an IPv6 underlay is not supported");
      }
      if (obstacle == null || isAddressAway() || System.nanoTime() - checkedAt >= REFUSED_NANOS) {
        checkInterface();
      }
      // An address is often away only briefly, but a port keeps its kind of device.
      if (obstacle != null && (firstPort || !isAddressAway())) {
        report(obstacle);
        return false;
      }
      Programs loaded = load();
      if (firstPort) {
        TrafficControl trafficControl = new TrafficControl(host);
        // A kernel may have BPF but no filters of tc. Its loopback interface shows it.
        trafficControl.attach(LOOPBACK, loaded.fromUnderlay, FlowCache.UNDERLAY_FILTER);
        trafficControl.detach(LOOPBACK, FlowCache.UNDERLAY_FILTER);
      }
      refusedSince = null;
      refusal = null;
      return true;
    } catch (IOException e) {
      refusedSince = System.nanoTime();
      refusal = String.valueOf(e.getMessage());
      report(refusal + "; retrying every 5 minutes");
      return false;
    }
  }

  private void report(String cause) {
    if (reported.add(cause)) {
      LOG.warn(
          "flow-cache: the eBPF fast path is unavailable for new interfaces, so meshd"
              + " forwards their traffic: {}",
          cause);
    }
  }

  /** Updates {@link #refusal} by the interface that has the node's address now. */
  void checkInterface() throws IOException {
    obstacle = UnderlayRoutes.obstacle(host, local).orElse(null);
    checkedAt = System.nanoTime();
  }

  private boolean isAddressAway() {
    return UnderlayRoutes.missing(local).equals(obstacle);
  }

  /** Sets the path MTUs. Larger frames go through the userspace switch. */
  void use(PathTable table) {
    paths = table;
    Programs loaded = programs;
    if (loaded != null) {
      loaded.use(table);
    }
  }

  /** Null before {@link #load} and after {@link #close}. */
  @Nullable Programs programs() {
    return programs;
  }

  PathTable paths() {
    return paths;
  }

  @Nullable String refusal() {
    return refusal == null ? obstacle : refusal;
  }

  @Override
  public void close() {
    Programs loaded = programs;
    programs = null;
    if (loaded != null) {
      loaded.close();
    }
  }
}
