# Docker's swarm mode and meshd, asked by the same calls of Docker's API. For the benchmarks beside Docker Swarm,
# after lib.sh.
. "$TC/benchmarks/costs.sh"

# ask NODE METHOD PATH [JSON]: of the peer's API on that node
ask() {
  find_holder "$1"
  curl -sS --fail-with-body -X "$2" -H 'Content-Type: application/json' -d "${4:-}" --unix-socket "/proc/$REPLY/root$api" "http://docker/v1.41$3"
}

# begin swarm|meshd [NODES]: a cluster whose first node is its only manager (default 3), each with a Docker Engine
begin() {
  local token node count=${2:-3}
  if [ "$1" = swarm ]; then
    "$TC/up" --nodes "$count" --bare --docker
    api=/run/docker.sock program=dockerd
    ask n1 POST /swarm/init "{\"ListenAddr\":\"0.0.0.0:2377\",\"AdvertiseAddr\":\"$(ip_of n1)\"}" >/dev/null
    token=$(ask n1 GET /swarm | jq -r .JoinTokens.Worker)
    for node in $(nodes | tail -n +2); do
      ask $node POST /swarm/join "{\"ListenAddr\":\"0.0.0.0:2377\",\"AdvertiseAddr\":\"$(ip_of $node)\",\"JoinToken\":\"$token\",\"RemoteAddrs\":[\"$(ip_of n1):2377\"]}"
    done
  else
    "$TC/up" --nodes "$count" --docker
    api=$SOCKET program=meshd
  fi
  await nodes_ready
}
nodes_ready() { # all of them
  [ "$(ask n1 GET /nodes | jq '[.[] | select(.Status.State == "ready")] | length')" = "$(nodes | wc -l)" ]
}
