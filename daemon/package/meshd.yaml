# Configuration of the meshd daemon on this node; see meshd.yaml(5). Each key is shown with its default,
# or with an example where the comment names another default. Each key is also a flag of meshd(8), and the
# flag takes precedence. On an unknown key or invalid value meshd reports the line and does not start.
#
# meshd reads this file at startup. To apply a change, run `systemctl reload meshd`: it validates the file,
# and restarts meshd only if the file is valid.

# Directory for persistent state: cluster membership, keys, tasks and the Raft log. All paths in this file
# must be absolute.
#data-dir: /var/lib/meshd

# Directory for runtime state, which is cleared on reboot.
#run-dir: /run/meshd

# Unix socket of the API, used by meshctl and Docker clients. Only root and members of the meshd group can
# use it. Default: meshd.sock in run-dir.
#socket: /run/meshd/meshd.sock

# Listen address for cluster management traffic from other nodes, opened once this node is in a cluster.
# An IP address (not a hostname) and a port, such as 10.0.0.5:2377 or "[::]:2377". The flag
# --listen-addr of `swarm init` and `swarm join` takes precedence. Gossip listens on the same IP address.
#listen-addr: 0.0.0.0:2377

# UDP and TCP port for gossip between the nodes, from 1 to 65535. It must be the same on every node.
#gossip-port: 7946

# Number of threads that forward overlay traffic, from 1 to 64. Default: one per CPU, at most 4.
# Use fewer to leave CPUs to tasks, and more on large machines. The threads share received traffic and
# published ports by flow, and one of them forwards a task's bulk transfers and UDP. A further thread
# forwards the requests of all tasks while it has capacity. meshd lowers this and ingress-loops to 24,
# and further if it may open fewer than 3072 files, and logs a warning.
#data-loops: 4

# Number of threads that proxy connections to published ports, from 1 to 64. Default: same as data-loops.
# Use more if published ports are most of this node's work and CPUs are idle.
#ingress-loops: 4

# Log level: error, warn, info, debug or trace.
#log-level: info

# This node's name in the cluster. Default: the machine's hostname, also after that changes.
#hostname: node1

# IP address and port for HTTP health checks by external load balancers. Default: disabled.
#health-addr: 10.0.0.5:30001

# IP address and port for Prometheus metrics over HTTP. Default: disabled.
# There is no authentication and no encryption: bind to loopback or a private address.
#metrics-addr: 127.0.0.1:9323

# IP address and port for the read-only web dashboard. Default: disabled.
# On loopback, every user of this machine can open it. On any other address it requires a token, which
# `meshctl page` prints. There is no encryption; see /usr/share/doc/meshd/docs/reference/SECURITY.md.
#page-addr: 127.0.0.1:7980

# IP address and port for the API over TCP, as with dockerd's --tlsverify. Default: disabled.
# Only clients with a certificate of a CA in tlscacert can connect. They are root on this node, and through a
# manager on every node; see /usr/share/doc/meshd/docs/reference/DOCKER.md.
#api-addr: 0.0.0.0:2376

# PEM file with the CAs whose clients may use api-addr. meshd reads this and the next two files every two
# seconds, so a renewal needs no reload.
#tlscacert: /etc/meshd/tls/ca.pem

# PEM file with the certificate of api-addr, followed by those of intermediate CAs. It must have the names or
# addresses that clients use.
#tlscert: /etc/meshd/tls/server-cert.pem

# PEM file with that certificate's private key, without a passphrase.
#tlskey: /etc/meshd/tls/server-key.pem

# Unix socket of this node's Docker Engine. meshd also runs without Docker.
#docker-socket: /var/run/docker.sock

# Unix socket of meshd's Docker network plugin. The Engine uses the file's name as the driver name.
#plugin-socket: /run/docker/plugins/meshd.sock

# The API that a container task gets when it mounts the Docker socket, as reverse proxies, management UIs
# and updaters do. "swarm" is this node's meshd API, which passes other requests on to the Engine; "engine"
# is the Engine's own socket. Tasks with the label io.meshd.socket=discovery get neither.
#task-socket: swarm

# The eBPF fast path. With "off", meshd forwards all overlay traffic in userspace. With "kernel", the kernel
# forwards traffic between tasks, and from published ports to tasks, where it can. That is faster, and
# continues while meshd restarts. A change applies to published ports and to new tasks, but not to running
# tasks; see /usr/share/doc/meshd/docs/reference/NETWORKING.md. Without this key, the node follows
# `meshctl swarm update --flow-cache`, whose default is "off".
#flow-cache: off

# Whether VXLAN is sent and received in batches (UDP GSO and GRO), which saves CPU time. With "auto", meshd
# probes each path, and sends single datagrams where batches are lost. Set "off" if overlay transfers still
# stall because of a faulty kernel or network driver.
#udp-offload: auto

# If meshd has to enable IP forwarding, it sets the policy of the iptables FORWARD chain to DROP, as Docker
# does, so that the host does not become a router. Set this to true to leave the policy unchanged.
#ip-forward-no-drop: false

# When the Docker Engine's disk is this full, meshd removes old images until 5 percentage points less are
# used, the longest unused first. It removes only images that it has pulled itself and that no service or
# rollback needs; see /usr/share/doc/meshd/docs/manual/OPERATING.md. A percentage from 1 to 99, or "off".
#image-cleanup: 85%

# How long such an image must have been unused. At least 1s.
#image-min-age: 1h

# Whether the log of a new container task is limited to five files of 20 MB, if its driver is json-file and
# neither its service nor the Engine's daemon.json sets max-size or max-file.
#limit-container-logs: true

# Devices that container tasks on this node may ask for (the label io.meshd.devices): paths, directories with
# everything below them, and CDI names, as a YAML list or separated by commas. * matches any characters but
# a slash. A symbolic link and its target must both be listed. Default: none.
#allow-devices: /dev/dri, /dev/ttyUSB*, nvidia.com/gpu=*

# Whether container tasks on this node may be privileged (the label io.meshd.privileged). Such a task has all
# devices and is root on this node, so whoever can set a service's labels is too.
#allow-privileged: false
