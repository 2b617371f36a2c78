package io.meshd.api;

/**
 * What a finding of the doctor is, for programs; {@code meshctl doctor --codes} lists them. Texts
 * may change between versions, but a code keeps its word and its meaning.
 */
public enum FindingCode implements ApiEnum {
  OK("The check passed"),
  UNKNOWN("The finding has no code"),
  CHECK_FAILED("The check itself could not be completed"),

  // Nodes and the network between them
  NODE_NOT_READY("A node responds, but its status is not Ready"),
  NODE_TOO_OLD("A node runs a meshd that is older than the previous release"),
  NODE_UNREACHABLE("The leader cannot reach a node"),
  NODE_DROPPED_OUT("A node stopped responding within the last day"),
  NODE_FLAPPING("A node has stopped responding three times within an hour"),
  SOURCE_PORTS_EXHAUSTED("A node has no free source port for connections to another node"),
  NODE_MISSING("A node is missing from its own copy of the cluster state"),
  NODE_REMOVED("The managers refuse a node, because it is no longer a member"),
  PEER_UNRESPONSIVE("A node accepts connections, but its meshd is overloaded or hangs"),
  CONTROL_HANDSHAKE_FAILED(
      "Another node's control port is open, but a certificate is not accepted"),
  CONTROL_UNREACHABLE("Requests to another node's control port fail"),
  GOSSIP_UNREACHABLE("Another node's gossip port does not respond"),
  VXLAN_UNREACHABLE("Another node's data path port does not respond"),
  VXLAN_UNCHECKED("The data path to a node without a common network was not checked"),
  DATA_PORT_EPHEMERAL("A UDP socket of a task can get the data path port, and then has no egress"),
  PATH_MTU_LOW("The path MTU to a node is less than a network needs"),
  UDP_OFFLOAD_BROKEN("Batches of UDP datagrams (GSO) do not reach a node intact"),
  SOURCE_PORTS_LOST("The path to a node loses the datagrams of some UDP source ports"),
  PACKET_LOSS("Some packets to another node are lost"),
  LINK_SLOW("The link to another node has a long round trip or little capacity"),
  LARGE_PACKETS_LOST("Small responses from another node arrive, but large ones do not"),
  FRAMES_DROPPED("Frames are dropped because of a node or network fault"),
  ADDRESS_MISSING("No interface has the node's address"),
  INTERFACE_DOWN("The interface with the node's address is down"),
  VPN_BYPASSED("The node's address is in a VPN, but its route to another node is not"),
  ADDRESS_TRANSLATED("Other nodes see a node at an address that it does not advertise"),
  MTU_CHANGED("The MTU of the node's interface has changed since meshd started"),
  CLOCK_SKEW("A node's clock differs from the others"),
  CERTIFICATE_INVALID("The node's certificate has expired or is not valid yet"),
  CERTIFICATE_NOT_RENEWED("The renewal of the node's certificate is overdue"),
  TCP_API_FAILING("The API over TCP cannot use its port, or one of its files"),
  TCP_API_CERTIFICATE_EXPIRING("A certificate or CA of the API over TCP expires soon"),

  // Managers
  NO_LEADER("The node knows no leader, and no manager that does"),
  TWO_MANAGERS("The cluster has two managers, and needs both for a quorum"),
  LEADER_UNSTABLE("The managers keep electing new leaders"),
  HISTORY_CONFLICT("The cluster is split, or a node refuses the state that the managers offer"),
  MANAGER_LOCKED("A manager waits for its unlock key"),
  STATE_LIMIT("The cluster state is at or near its size limit"),
  TABLES_TOO_LARGE("The services' tables need more heap than the smallest node has for them"),
  SCHEDULER_FAILING("The leader cannot create or change a service's tasks"),

  // Services and networks
  SERVICE_DOWN("A service that should have tasks has none that is ready"),
  SERVICE_STARTING("A service has no ready task yet, for an ordinary reason"),
  STACK_STOPPED("Services were stopped by `meshctl stack stop`"),
  REPLICAS_MISSING("A service has fewer ready tasks than it should"),
  CRASH_LOOP("Tasks of a service keep failing soon after their start"),
  KEEPS_RESTARTING(
      "The tasks of a replica keep ending, after running for a while or with exit code 0"),
  WAITS_FOR_SERVICE("An update or a job waits for a service of its label wait-for"),
  WAIT_FOR_INVALID(
      "The label wait-for names a missing service, a job, a cycle or a service without replicas"),
  WAIT_FOR_UNCHECKED("The label wait-for names a service whose spec has no health check"),
  JOB_FAILED("A job has failed, and its restart policy allows no further attempt"),
  UPDATE_BLOCKED("An update or rollback is running, but its next task cannot start"),
  UPDATE_PAUSED("An update or rollback of a service is paused"),
  UPDATE_ROLLED_BACK("An update has failed, and was rolled back"),
  TASK_PAUSED("The container of a task is paused"),
  OUT_OF_MEMORY("A task was killed for lack of memory within the last day"),
  CLIENT_DENIED("For a minute, a policy has denied all connections of one service to another"),
  CLIENT_FINDS_NO_TASK("For a minute, no connection of one service to another has found a task"),
  COMPOSE_UNCONVERTED("A Compose project has Swarm's life cycle, in which it can lose data"),
  VOLUME_TWO_WRITERS("The old and the new task of an update can write to one volume"),
  VOLUME_HELD_BY_FILE("Only a writable file keeps a service on its node"),
  VOLUME_UNPINNED("A service with a local volume can move to another node"),
  VOLUME_READER_APART("A task reads a volume that is written on another node"),
  VOLUME_LEFT_BEHIND("A task has moved away from its local volume within the last week"),
  SUPERSEDED_VERSION("A service uses a secret or config that has been replaced"),
  SUBNET_NEARLY_FULL("An overlay has few free addresses"),
  SUBNET_FULL("An overlay has no free address"),
  NO_SLICE("A node has no source ports for clients' addresses"),
  OVERLAY_SOURCE("Clients of a published port pass for members of an overlay"),
  IMAGES_DIFFER("A service runs different images under one name"),
  SUBNET_OVERLAP("An overlay's subnet overlaps with a route of the node"),

  // Published ports
  PORT_NOT_BOUND("The node cannot bind a published port"),
  PORT_PARTLY_BOUND("A published port is bound on only some of the node's addresses"),
  PORT_WITHOUT_SERVER("All tasks refuse the connections of a published port"),
  PORT_REACHES_NO_TASK("A published port of the node reaches none of the service's tasks"),
  PORT_EXHAUSTED("A published port fails most connections, because the node lacks a resource"),
  HOST_PORT_INTERNAL("A host-mode port is closed, because its task is only on internal networks"),
  HOST_PORT_PENDING("A port has changed to host mode, and a task from before runs without it"),
  PORT_UNREACHABLE("A test connection to a published port failed"),
  PORT_RESTRICTED("DOCKER-USER closes a published port to the node that tests it"),
  PORT_MAYBE_RESTRICTED("DOCKER-USER may close a published port to the node that tests it"),
  PORTS_UNCHECKED("Some published ports could not be tested"),
  PORTS_UNUSED("A task listens on only some of its published ports"),
  SERVER_NOT_LISTENING("No server in a task accepts a published port's connections"),
  TASK_FIREWALL("A task's own firewall drops the connections of a published port"),
  TASK_ADDRESS_CONFLICT("A task needs a node's ingress address for itself or for another host"),
  CONNECTION_LIMIT("Published ports are or were short of capacity for connections"),
  FLOATING_ADDRESS_FAILED("A floating address has no holder, a wrong one, or a conflict"),

  // Access rules
  ACCESS_BYPASS("A way into a service undoes its policy, allow-list or encryption"),
  FULL_SOCKET_KEPT("Tasks from before the discovery label still have the full Docker socket"),
  FULL_SOCKET_PUBLISHED("A service with a published port has the full Docker socket"),
  FOREIGN_CLIENT("allow-from admits a service of another stack"),
  RESOLVER_DENIED("The policy of a service's DNS resolver denies its queries"),
  RULE_UNMATCHED("An item of allow-from matches nothing"),
  RULE_UNSUPPORTED("A node is too old to enforce a rule"),
  LABEL_INVALID("A label has an invalid value"),
  LABEL_IGNORED("A label or option has no effect"),
  DOCKER_USER_INEFFECTIVE("A rule of DOCKER-USER does not apply as it would with Docker"),
  FORWARDING_OPEN("The host forwards any packet"),
  BRIDGE_UNFILTERED("The kernel does not filter bridged packets"),

  // Tasks' traffic
  EGRESS_BROKEN("Tasks have no egress"),
  EGRESS_RESTRICTED("Tasks have egress, but cannot reach another node"),
  VETH_MANAGED("A network manager may take a task's veth off its bridge"),
  DNS_UNREACHABLE("Tasks cannot query meshd's name server"),
  DNS_QUERY_LIMIT("A client has or had too many pending external DNS queries"),
  DNS_TASK_OUTDATED("A service has tasks from an earlier meshd, which ignore Docker's dns setting"),
  VIRTUAL_IP_FAILING(
      "All tasks of a service keep failing the connections to a port of its virtual IP"),
  FLOW_LIMIT("The flow table for virtual IPs is or was short of capacity"),
  FASTPATH_BROKEN("A qdisc, tc filter or device of the eBPF fast path is missing"),
  FASTPATH_UNAVAILABLE("The eBPF fast path is configured, but cannot be used"),
  FASTPATH_PENDING("A node or task does not use the chosen flow-cache setting"),
  FASTPATH_CORRUPT("Packets of the eBPF fast path do not arrive intact"),
  FASTPATH_BYPASSED("VXLAN from other nodes bypasses the eBPF fast path"),

  // The daemon and its host
  TASKS_HELD("The node deliberately starts no tasks"),
  LOOP_FAILING("A background loop keeps failing"),
  LOOP_STUCK("A background loop is stuck"),
  INTERNAL_ERROR("meshd had an unexpected exception in the last 24 hours"),
  LOG_BLOCKED("Nothing reads meshd's log"),
  ENGINE_UNRESPONSIVE("The Docker Engine hangs"),
  ENGINE_STOPPED("The Docker Engine is not running"),
  ENGINE_DISK_LOW("The Docker Engine's disk has little free space or few inodes"),
  ENGINE_DISK_FULL("The Docker Engine's disk has no free space or inodes"),
  ENGINE_DISK_USAGE("What takes the space on a nearly full disk of the Docker Engine"),
  CONTAINER_CUT_OFF("A running container has lost its address on an overlay"),
  COMPOSE_CONTAINER("Compose has a container of a project that is deployed as a stack"),
  ENGINE_NAT_MISSING("The Docker Engine's NAT rules are missing"),
  ENGINE_DEFAULT_IGNORED("An overlay lacks an option of the Docker Engine's default-network-opts"),
  ENGINE_DNS_SETTING("The Docker Engine's configuration names meshd as DNS server"),
  DISK_LOW("The data directory has little free space or few inodes"),
  DISK_FULL("The data directory has no free space or inodes"),
  DISK_SLOW("A manager's fsync is slow"),
  DISK_HUNG("A write to the data directory does not finish"),
  DISK_UNWRITABLE("The data directory cannot be written"),
  CORRUPT_FILES("meshd has set aside corrupt files"),
  DESCRIPTOR_LIMIT("meshd's limit of file descriptors is low or nearly reached"),
  KERNEL_LIMIT("A limit of the kernel is nearly reached, or was exceeded"),
  KERNEL_SETTING_LOW("A kernel parameter is lower than meshd wants it"),
  KERNEL_BUG("The kernel has a known bug that affects meshd"),
  PRIVILEGE_MISSING("meshd lacks a privilege that it could use");

  private final String meaning;

  FindingCode(String meaning) {
    this.meaning = meaning;
  }

  public String meaning() {
    return meaning;
  }
}
