package io.meshd.daemon.state;

import io.meshd.api.Nodes;
import io.meshd.api.VersionFloor;
import io.meshd.daemon.raft.ReplicatedLog;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Numbers the formats of log entries: one more for every command, field or meaning added after the
 * first release. Each manager announces the highest format that it knows in its description. The
 * lowest of these is the agreed format. A worker below the {@link VersionFloor} also keeps the
 * cluster from beginning a new one.
 *
 * <p>This makes it safe to upgrade managers one after the other. Every manager refuses an entry
 * above the agreed format, even one that it cannot read: the rule needs only the number and the
 * state. The agreed format never falls: a node that knows less cannot become a manager, and a
 * manager's description cannot go back. So a manager that meets an accepted entry which it does not
 * know is an older meshd on a newer one's disk. It stops there, because it would come to another
 * state than the others.
 */
public final class CommandFormat {
  private CommandFormat() {}

  /** Container tasks with their specs and registry credentials; containers as endpoints. */
  public static final int CONTAINERS = 2;

  /** Networks adopted from a Docker Swarm. */
  public static final int SWARM_NETWORKS = 3;

  /** Networks with IPv6. */
  public static final int IPV6_NETWORKS = 4;

  /** Secrets and configs, and services that use them. */
  public static final int PAYLOADS = 5;

  /** Services that are jobs, and their tasks. */
  public static final int JOBS = 6;

  /** Services on the nodes' own network, {@code host}. */
  static final int HOST_NETWORK = 6;

  /** Networks with auxiliary addresses. */
  public static final int AUXILIARY_ADDRESSES = 6;

  /** Which of its published ports a starting task listens on. */
  public static final int OPEN_PORTS = 6;

  /** Networks with several subnets; an ingress network of the user's own. */
  public static final int SUBNETS = 7;

  /** Services whose tasks reserve generic resources. */
  static final int GENERIC_RESOURCES = 7;

  /** Settings of a Docker Swarm that are kept for its clients. */
  static final int SWARM_SETTINGS = 7;

  /** Updates that remember the target ports of the tasks that they replace. */
  public static final int EARLIER_PORTS = 8;

  /** The status of an update, which no longer changes that of the next one. */
  public static final int OWN_STATUS = 8;

  /** Updates that keep a service's address on a removed network while tasks are there. */
  public static final int REMOVED_NETWORKS = 8;

  /** Changes of nodes by their operators, which remember the last that excluded tasks. */
  public static final int NODE_EXCLUSION = 8;

  /** Restored records that are longer than an entry. */
  public static final int LONG_RECORDS = 8;

  /** Updates of published services on full networks, and later addresses for nodes there. */
  public static final int FULL_NETWORKS = 8;

  /** Updates that keep the running tasks of an earlier spec when they restore it. */
  public static final int EARLIER_SPECS = 8;

  /** Networks whose auxiliary addresses all have names of their own. */
  public static final int AUXILIARY_NAMES = 8;

  /** The settings for the heartbeat period and for the limit on the state's size. */
  public static final int CLUSTER_LIMITS = 9;

  /** Services with swap settings, or with options of image mounts. */
  static final int SWAP_AND_IMAGE_OPTIONS = 10;

  /** Networks of the Engines' local drivers. */
  public static final int NODE_LOCAL_NETWORKS = 10;

  /** Allow-lists, policies, routes, floating and fixed addresses, and access to the host. */
  public static final int ACCESS_AND_ADDRESSES = 11;

  /** Published ports on an encrypted ingress network, or on a network that the service chooses. */
  public static final int PUBLISH_NETWORK = 12;

  /** Changes of the default policies of existing networks. */
  public static final int CHANGED_DEFAULT_POLICY = 12;

  /** Weights that name a node in another letter case. */
  public static final int WEIGHTS_IN_ANY_CASE = 12;

  /** Fixed addresses that are kept for a rollback, and taken from tasks on lost nodes. */
  public static final int ROLLBACK_ADDRESSES = 12;

  /** Ports with {@code preserve-strict}; switches that know the stand-in addresses of nodes. */
  public static final int STAND_IN_ADDRESSES = 12;

  /** The leaders' terms and the last user's change, by which histories are told apart. */
  public static final int TERMS = 13;

  /** Floating addresses that are closed for other ports than their own. */
  static final int EXCLUSIVE_ADDRESSES = 13;

  /** Nodes that are gone get no addresses, and abandoned ones give theirs back. */
  public static final int GONE_NODES = 14;

  /** Tasks that report their listening ports while one replaces the other. */
  public static final int LISTENERS = 14;

  /** Secrets and configs that take over the name of another. */
  public static final int REPLACED_PAYLOADS = 14;

  /** The nodes of the slots' local volumes. */
  public static final int VOLUME_HOMES = 15;

  /** Services with {@code allow-to}. */
  static final int RESTRICTED_EGRESS = 15;

  /** Nodes that pull an update's image before its tasks exist. */
  public static final int EARLY_PULLS = 15;

  /** Tasks whose Docker socket serves only discovery. */
  static final int DISCOVERY_SOCKET = 15;

  /** The cluster's choice of the eBPF fast path. */
  static final int FLOW_CACHE = 15;

  /** Tasks with Compose's life cycle, which report their health apart from their state. */
  public static final int COMPOSE_LIFE_CYCLE = 16;

  /** Nodes that say what their mounts hold, and the rules that keep a slot with such data. */
  public static final int NODE_DATA = 16;

  /** Services that prefer the tasks at a client's own site. */
  public static final int SITES = 16;

  /** Slots that wait for their data, their moves, and nodes that report each source's kind. */
  public static final int HELD_SLOTS = 17;

  /** Published ports that connect from the nodes' addresses on the ingress network. */
  public static final int INGRESS_SOURCE = 17;

  /**
   * Services that stop for a migration, containers on the networks of their node's Compose
   * projects, and nodes that tell their default address for ports.
   */
  public static final int COMPOSE_ORDER = 17;

  /** Services that know the deploy which last changed them. */
  public static final int DEPLOY_IDS = 17;

  /** Tasks that outlive their process, and report its exits. */
  public static final int KEPT_CONTAINERS = 17;

  /** Plain Compose services whose slot addresses meshd allocates. */
  public static final int KEPT_ADDRESSES = 17;

  /** The tasks of {@code service run}, and nodes that attach a manager's user to them. */
  public static final int ONE_OFF_TASKS = 17;

  /** Clusters that record the format of their log in the state. */
  public static final int RECORDED_FORMAT = 17;

  /** Slots whose record has their own sources, and moves that rewrite a constraint. */
  public static final int STORED_HOLDS = 18;

  /** Nodes that report a mounted file as data. */
  public static final int HELD_FILES = 18;

  /** Nodes that list, check, copy and remove their volumes for a manager. */
  public static final int VOLUME_CALLS = 18;

  /** The end of a removed service's record, once somebody has removed its volume. */
  public static final int FORGOTTEN_VOLUMES = 18;

  /** Updates that give a new login only to the tasks whose image is in its registry. */
  public static final int OWN_LOGINS = 18;

  /** Services that {@code stack stop} has stopped, and nodes that stop their kept containers. */
  public static final int STOPPED_SERVICES = 18;

  /** Services that keep the spec before their last deploy, and deploys that supersede others. */
  public static final int UNDO_POINTS = 18;

  /** The last images of removed services, and leaders that say whether an image is needed. */
  public static final int LAST_IMAGES = 18;

  /** A takeover's demotions exclude tasks as a change of their nodes, and so begin no update. */
  public static final int DEMOTED_BY_TAKEOVER = 18;

  /** The highest format that this meshd knows. */
  public static final int CURRENT = STORED_HOLDS;

  /** The format of managers that announce none and of entries without a number. */
  public static final int FIRST = 1;

  private static final String LABEL = "meshd.log-format";
  private static final Pattern NUMBER = Pattern.compile("[1-9]\\d{0,5}");

  /** The engine label with which a node announces its format. */
  public static Map<String, String> labels() {
    return Map.of(LABEL, Integer.toString(CURRENT));
  }

  /** The highest format that a node knows. */
  public static int of(Nodes.NodeDescription description) {
    Nodes.Engine engine = description.engine();
    Map<String, String> labels = engine == null ? null : engine.labels();
    String announced = labels == null ? null : labels.get(LABEL);
    return announced != null && NUMBER.matcher(announced).matches()
        ? Integer.parseInt(announced)
        : FIRST;
  }

  /**
   * The format that the cluster uses: that of {@link #ofManagers}, unless a node below the {@link
   * VersionFloor} blocks it. A format that the log already has stays, also if a worker is
   * downgraded.
   */
  public static int agreed(ClusterState state) {
    int managers = ofManagers(state.nodes().values());
    ClusterRecord cluster = state.cluster();
    Integer used = cluster == null ? null : cluster.logFormat();
    int allowed = Math.max(VersionFloor.FORMAT, used == null ? FIRST : used);
    return managers > allowed
            && managers != Integer.MAX_VALUE
            && state.nodes().values().stream().anyMatch(NodeRecord::belowVersionFloor)
        ? allowed
        : managers;
  }

  /** Whether a manager is below the {@link VersionFloor}. */
  public static boolean hasTooOldManager(ClusterState state) {
    return ofManagers(state.nodes().values()) < VersionFloor.FORMAT;
  }

  /**
   * The highest format that all managers know; unbounded while there are no managers. The state
   * machine uses only this, because the floor differs between versions.
   */
  public static int ofManagers(Iterable<NodeRecord> nodes) {
    int lowest = Integer.MAX_VALUE;
    for (NodeRecord node : nodes) {
      if (node.manager()) {
        lowest = Math.min(lowest, of(node.description()));
      }
    }
    return lowest;
  }

  /** Refuses a change above the {@link #agreed} format. */
  public static Outcome.Refused tooNew(int format, ClusterState state) {
    int managers = ofManagers(state.nodes().values());
    if (format > managers) {
      return tooNew(format, managers);
    }
    return new Outcome.Refused(
        Outcome.Reason.FAILED_PRECONDITION,
        "this change requires Raft log format %s, but meshd on %s is older than %s: upgrade it there, or remove the node"
            .formatted(format, tooOldNodes(state), VersionFloor.RELEASE));
  }

  /** The hostnames of the nodes below the {@link VersionFloor}, for a message. */
  public static String tooOldNodes(ClusterState state) {
    return state.nodes().values().stream()
        .filter(NodeRecord::belowVersionFloor)
        .map(NodeRecord::hostname)
        .sorted()
        .collect(Collectors.joining(", "));
  }

  /** Refuses a change that some managers could not apply. */
  public static Outcome.Refused tooNew(int format, int agreed) {
    return new Outcome.Refused(
        Outcome.Reason.FAILED_PRECONDITION,
        ("this change requires Raft log format %s, but some managers support only formats up to"
                + " %s: upgrade all managers first")
            .formatted(format, agreed));
  }

  /**
   * @param what names the entry or snapshot; begins the exception's sentence
   * @throws ReplicatedLog.LaterFormatException when this meshd does not know the format; the
   *     message is for the operator
   */
  public static void requireKnown(String what, int format) {
    if (format > CURRENT) {
      throw new ReplicatedLog.LaterFormatException(
          ("%s has format %s, but this meshd supports only formats up to %s: install the version"
                  + " that the other managers run, or a later one")
              .formatted(what, format, CURRENT));
    }
  }

  /** Refuses a manager that does not know every format that the managers may have written. */
  public static void requireManager(Iterable<NodeRecord> nodes, Nodes.NodeDescription description) {
    int agreed = ofManagers(nodes);
    int own = of(description);
    if (agreed != Integer.MAX_VALUE && own < agreed) {
      throw Refusal.precondition(
          ("the managers of this swarm use Raft log format %s, but meshd on %s supports only"
                  + " formats up to %s: upgrade it first")
              .formatted(agreed, description.hostname(), own));
    }
  }
}
