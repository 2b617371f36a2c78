package io.meshd.api;

/** Paths of the API. Each may be prefixed with {@code /vX.Y}. */
public final class Paths {
  private Paths() {}

  public static final String API_VERSION = "1.55";

  /** The newest version that every released meshd accepts: for meshctl, and between nodes. */
  public static final String COMMON_API_VERSION = "1.47";

  public static final String MIN_API_VERSION = "1.24";
  public static final String SOCKET = "/run/meshd/meshd.sock";

  public static final String PING = "/_ping";
  public static final String INFO = "/info";
  public static final String VERSION = "/version";
  public static final String SWARM = "/swarm";
  public static final String NODES = "/nodes";
  public static final String NETWORKS = "/networks";
  public static final String SERVICES = "/services";
  public static final String TASKS = "/tasks";
  public static final String SECRETS = "/secrets";
  public static final String CONFIGS = "/configs";
  public static final String CONTAINERS = "/containers";
  public static final String EXEC = "/exec";

  /** Prefix of the paths that Docker does not have. */
  public static final String MESH = "/mesh/v1";

  public static final String ENDPOINTS = MESH + "/endpoints";

  /**
   * Endpoints of this node's containers, for its network plugin. {@code POST}: {@link
   * Mesh.ContainerAttachRequest}, answered with {@link Mesh.Endpoint}; {@code POST .../names}:
   * {@link Mesh.ContainerNames}; {@code DELETE .../ID}.
   */
  public static final String CONTAINER_ENDPOINTS = MESH + "/container-endpoints";

  /**
   * Networks of a Docker Swarm, for the managed plugin of a node's Engine. {@code POST}: {@link
   * Mesh.AdoptedNetwork}; {@code POST .../ID/services}: {@link Mesh.AdoptedServices}; {@code DELETE
   * .../ID}. The ID is the one in that Swarm.
   */
  public static final String SWARM_NETWORKS = MESH + "/swarm-networks";

  /** {@code POST .../ID/update} on a manager: {@link Mesh.NetworkChange}. */
  public static final String OVERLAYS = MESH + "/networks";

  /**
   * The managed plugin of this node's Engine. {@code POST} installs it and answers once it is
   * enabled; {@code DELETE} removes it.
   */
  public static final String ENGINE_PLUGIN = MESH + "/engine-plugin";

  /**
   * {@code GET ?src=S&dst=D&port=P&protocol=tcp|udp} on a manager: {@link Traces.Trace}. Without a
   * port it traces an ICMP echo.
   */
  public static final String TRACE = MESH + "/trace";

  /** {@code GET} on a manager: {@link Access.Report} of all services, or of {@code ?service=}. */
  public static final String ACCESS = MESH + "/access";

  /** {@code GET} on a manager: {@link ClusterVolumes}; {@code DELETE .../NAME?node=&force=}. */
  public static final String VOLUMES = MESH + "/volumes";

  public static final String REBALANCE = MESH + "/rebalance";

  /** Followed by the verb of a {@link Moves move}, or by {@code run}. */
  public static final String SLOT = MESH + "/services/{id}/";

  /** A query parameter of a service's creation: the node whose data its slots are to start with. */
  public static final String DATA_ON = "data-on";

  /**
   * Takes a node's new spec, and responds with a sentence for each held slot that it would stop.
   */
  public static final String EXCLUDED_SLOTS = MESH + "/nodes/{id}/excluded-slots";

  /** Followed by a verb for a task of any node. */
  public static final String TASK = MESH + "/tasks/{id}/";

  /** The root of the paths that a task with {@code io.meshd.socket=discovery} can call. */
  public static final String DISCOVERY = MESH + "/discovery";

  /** {@code GET} on a manager: {@link Checkups.Checkup} of all nodes. */
  public static final String DOCTOR = MESH + "/doctor";

  /** {@code GET} on any node: {@link Checkups.Checkup} of that node alone. */
  public static final String LOCAL_DOCTOR = MESH + "/local/doctor";

  /** {@code GET} on a manager: {@link Overviews.Overview}, renewed at most once a second. */
  public static final String OVERVIEW = MESH + "/overview";

  /** {@code GET}: {@link Mesh.Page}; 404 when this node serves no page. */
  public static final String PAGE = MESH + "/page";

  /**
   * {@code GET ?service=S&follow=1} on a manager: {@link Traffic.Flow}s of all nodes, and a {@link
   * Traffic.Note} for each node that cannot tell.
   */
  public static final String FLOWS = MESH + "/flows";

  /** {@code GET ?follow=1} on a manager: {@link Traffic.Drop}s, likewise. */
  public static final String DROPS = MESH + "/drops";

  /**
   * {@code GET ?src=S&dst=D&port=P&protocol=tcp|udp&seconds=N&most=N} on a manager: {@link
   * Traffic.Packet}s as they pass on any node, and {@link Traffic.Note}s.
   */
  public static final String PACKETS = MESH + "/packets";

  /** {@link #FLOWS} of one node, asked on that node. */
  public static final String LOCAL_FLOWS = MESH + "/local/flows";

  /** {@link #DROPS} of one node, asked on that node. */
  public static final String LOCAL_DROPS = MESH + "/local/drops";

  public static final String COUNTERS = MESH + "/counters";

  /**
   * {@code GET}: the bytes of a backup. With {@code locked=true} they open with the swarm's unlock
   * key only, if it has one.
   */
  public static final String BACKUP = MESH + "/swarm/backup";

  /**
   * {@code POST} of a backup file to a node in no cluster; answers with the node's ID as a JSON
   * string, or 401 when the file is locked and {@link #UNLOCK_KEY} is not its key.
   */
  public static final String RESTORE = MESH + "/swarm/restore";

  /** Header of {@link #RESTORE}: the key that opens a locked backup. */
  public static final String UNLOCK_KEY = "X-Unlock-Key";

  /** {@code GET}: {@link Mesh.Keys}. */
  public static final String KEYS = MESH + "/keys";

  /**
   * {@code POST}: replaces the keys of gossip and encrypted networks; answers once the rotation is
   * accepted.
   */
  public static final String ROTATE_KEYS = KEYS + "/rotate";

  /** {@code GET} on a manager: {@link Stats}. */
  public static final String STATS = MESH + "/stats";

  /** The {@link NodeContainer}s of the node {@code {id}}. */
  public static final String NODE_CONTAINERS = MESH + "/nodes/{id}/containers";

  /** The {@link DefaultHostIps} of the node {@code {id}}. */
  public static final String NODE_HOST_IPS = MESH + "/nodes/{id}/default-host-ips";

  public static final String GOSSIP = MESH + "/gossip";

  /** {@code GET}: {@link Mesh.GossipKeys}, for root only. */
  public static final String GOSSIP_KEYS = GOSSIP + "/keys";

  /** Header of answers that a node gives from its own copy of the state: that copy's version. */
  public static final String STATE_VERSION_HEADER = "Meshd-State-Version";

  /**
   * {@code POST} of {@link DryRuns.Request}: a list of {@link DryRuns.Answer}, what becomes of
   * calls that make something, without making it. On a manager, or on a node in no cluster.
   */
  public static final String DRY_RUN = MESH + "/rehearsal";

  /** The prefix of the routes of {@link Deploys}. */
  public static final String DEPLOYS = MESH + "/deploys";

  /**
   * {@code POST}: creates a service as {@code /services/create} does. The parameter {@code homes}
   * is a JSON object with the hostname of the node that has each slot's data, by slot number.
   */
  public static final String IMPORT_SERVICE = MESH + "/services/import";

  /** {@code GET}: {@link Mesh.State} of the asked node. */
  public static final String STATE = MESH + "/state";
}
