# The configuration of meshd, the daemon of this node; see meshd.yaml(5). Every key is shown with its
# default, and is a flag of meshd(8) too, which wins. A key or a value that meshd does not know keeps it
# from starting, and it says which line is meant. It is read once: systemctl restart meshd.

# Where the state is that outlives a restart: membership, keys, tasks, the managers' log.
#data-dir: /var/lib/meshd

# Where the state is that a reboot ends. Absolute, as all paths here.
#run-dir: /run/meshd

# The unix socket of the API, for meshctl and Docker's clients; by default meshd.sock in the run-dir.
# It is for root and the group meshd.
#socket: /run/meshd/meshd.sock

# Where other nodes reach this one's control channel, once it is in a cluster: a literal address and a
# port, such as 10.0.0.5:2377 or "[::]:2377".
#listen-addr: 0.0.0.0:2377

# UDP and TCP port of what the nodes tell each other, from 1 to 65535; the same on every node.
#gossip-port: 7946

# Threads that forward frames, from 1 to 64. By default one per processor and at most 4.
#data-loops: 4

# Threads that carry connections to published ports, from 1 to 64. By default as data-loops.
#ingress-loops: 4

# The least severe message that is logged: error, warn, info, debug or trace.
#log-level: info

# This node's name in the cluster. By default the machine's.
#hostname: node1

# Where load balancers ask over HTTP whether this node can serve, a literal address and a port; by
# default nowhere.
#health-addr: 10.0.0.5:30001

# Where Prometheus finds this node's metrics over HTTP, a literal address and a port; by default
# nowhere. Nobody is asked who he is there: an address that others do not reach is the safe one.
#metrics-addr: 127.0.0.1:9323

# Where a browser finds a page that shows the cluster, read only, a literal address and a port; by
# default nowhere. On loopback whoever has an account on this machine may look; on any other address the
# page asks for a token, which `meshctl page` shows. There is no encryption: see SECURITY.md in
# /usr/share/doc/meshd/docs.
#page-addr: 127.0.0.1:7980

# The unix socket of this node's Docker Engine, which need not be there.
#docker-socket: /var/run/docker.sock

# Where the Docker Engine finds the network plugin, under the name of its driver.
#plugin-socket: /run/docker/plugins/meshd.sock

# What a task that is a container finds where it mounts the Docker Engine's socket, as proxies, panels and
# updaters do: swarm, this node's API with the Engine's behind it; or engine, the Engine's own socket.
#task-socket: swarm

# Who carries the frames of open flows between endpoints: off, meshd alone; or kernel, the kernel itself
# where it can, which is faster and goes on while meshd restarts. New tasks get it; see NETWORKING.md in
# /usr/share/doc/meshd/docs.
#flow-cache: off

# If meshd has to turn IP forwarding on, it sets the policy of iptables' FORWARD chain to DROP, as Docker
# does, so that the host does not become a router. true leaves the policy alone.
#ip-forward-no-drop: false
