package io.meshd.daemon.node.config;

import io.meshd.api.HostPermissions;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Collectors;

/** The keys of the configuration file, each also a flag, with their text in {@code --help}. */
public enum ConfigKey {
  DATA_DIR("data-dir", "PATH", "Directory for persistent state (default: /var/lib/meshd)"),
  RUN_DIR(
      "run-dir", "PATH", "Directory for runtime state, cleared on reboot (default: /run/meshd)"),
  SOCKET("socket", "PATH", "Unix socket of the API (default: meshd.sock in run-dir)"),
  LISTEN_ADDR(
      "listen-addr",
      "IP:PORT",
      "Listen address for cluster management and gossip (default: 0.0.0.0:2377)"),
  GOSSIP_PORT(
      "gossip-port", "PORT", "UDP and TCP port for gossip, the same on every node (default: 7946)"),
  DATA_LOOPS(
      "data-loops", "N", "Threads that forward overlay traffic (default: one per CPU, at most 4)"),
  INGRESS_LOOPS(
      "ingress-loops", "N", "Threads that proxy published ports (default: same as data-loops)"),
  LOG_LEVEL("log-level", "LEVEL", "Log level: error, warn, info, debug or trace (default: info)"),
  HOSTNAME("hostname", "NAME", "This node's name in the cluster (default: the machine's hostname)"),
  HEALTH_ADDR(
      "health-addr", "IP:PORT", "Listen address for HTTP health checks (default: disabled)"),
  METRICS_ADDR(
      "metrics-addr",
      "IP:PORT",
      "Listen address for Prometheus metrics, without authentication (default: disabled)"),
  PAGE_ADDR(
      "page-addr", "IP:PORT", "Listen address for the read-only dashboard (default: disabled)"),
  API_ADDR(
      "api-addr",
      "IP:PORT",
      "Listen address for the API over TCP, with mutual TLS (default: disabled)"),
  TLSCACERT(
      "tlscacert", "PATH", "CAs whose clients may use api-addr (default: /etc/meshd/tls/ca.pem)"),
  TLSCERT("tlscert", "PATH", "Certificate of api-addr (default: /etc/meshd/tls/server-cert.pem)"),
  TLSKEY("tlskey", "PATH", "Private key of api-addr (default: /etc/meshd/tls/server-key.pem)"),
  DOCKER_SOCKET(
      "docker-socket", "PATH", "Unix socket of the Docker Engine (default: /var/run/docker.sock)"),
  PLUGIN_SOCKET(
      "plugin-socket",
      "PATH",
      "Unix socket of meshd's Docker network plugin (default: /run/docker/plugins/meshd.sock)"),
  TASK_SOCKET(
      "task-socket",
      "WHICH",
      "API for tasks that mount the Docker socket: swarm or engine (default: swarm)"),
  FLOW_CACHE(
      "flow-cache",
      "WHERE",
      "eBPF fast path for established flows: off or kernel (default: as the cluster)"),
  UDP_OFFLOAD(
      "udp-offload",
      "MODE",
      "Send and receive VXLAN in batches (UDP GSO and GRO): auto or off (default: auto)"),
  IP_FORWARD_NO_DROP(
      "ip-forward-no-drop",
      "BOOL",
      "Do not set the FORWARD policy to DROP when enabling IP forwarding (default: false)"),
  IMAGE_CLEANUP(
      "image-cleanup",
      "PERCENT",
      "Disk usage at which old images of tasks are removed, or off (default: 85)"),
  IMAGE_MIN_AGE(
      "image-min-age", "DURATION", "How long such an image must have been unused (default: 1h)"),
  LIMIT_CONTAINER_LOGS(
      "limit-container-logs",
      "BOOL",
      "Limit unlimited json-file logs of new tasks to five files of 20 MB (default: true)"),
  ALLOW_DEVICES(
      HostPermissions.DEVICES_KEY,
      "LIST",
      "Device paths, directories and CDI names that container tasks may use (default: none)"),
  ALLOW_PRIVILEGED(
      HostPermissions.PRIVILEGED_KEY, "BOOL", "Allow privileged container tasks (default: false)");

  private final String key;
  private final String placeholder;
  private final String help;

  ConfigKey(String key, String placeholder, String help) {
    this.key = key;
    this.placeholder = placeholder;
    this.help = help;
  }

  String key() {
    return key;
  }

  public String flag() {
    return "--" + key;
  }

  String placeholder() {
    return placeholder;
  }

  String help() {
    return help;
  }

  /** Whether the file may have a YAML list in place of values that are separated by commas. */
  boolean isList() {
    return this == ALLOW_DEVICES;
  }

  static Optional<ConfigKey> find(String key) {
    return Arrays.stream(values()).filter(each -> each.key.equals(key)).findFirst();
  }

  /** All keys for an error: "data-dir, run-dir, ...". */
  static String allKeys() {
    return Arrays.stream(values()).map(ConfigKey::key).collect(Collectors.joining(", "));
  }
}
