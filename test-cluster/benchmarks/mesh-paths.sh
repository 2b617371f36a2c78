# shellcheck shell=bash disable=SC2016 # the nodes' shells expand what is in single quotes
# Sourced by benchmarks/mesh: builds a contender's cluster. The servers are on n2. n1 has the published ports, and the
# namespace `caller`, which is on the servers' overlay. $RUN/vip has the web server's virtual IP.
PAGE_PORT=8080 STREAM_PORT=8081 ENCRYPTED_PORT=8082 PRESERVE_PORT=8083

on() { "$TC/exec" "$@"; }

# Writes the server's configuration, and wrk's script for mixed sizes. / has 2 bytes; /0 to /19 have 50 bytes to 14 kB.
write_pages() {
  local i size=50 respond='http-request return status 200 content-type text/plain'
  printf '%s\n' global 'maxconn 4000' defaults 'mode http' 'timeout '{connect,client,server}' 60s' 'frontend page' \
    'bind *:80 backlog 4096' "$respond string ok if { path / }" 'use_backend size%[path,bytes(1)]' >"$RUN/page.cfg"
  for i in {0..19}; do
    head -c $size /dev/urandom >"$RUN/body$i"
    printf '%s\n' "backend size$i" "$respond file $RUN/body$i" >>"$RUN/page.cfg"
    size=$((size * 1347 / 1000))
  done
  cat >"$RUN/mix.lua" <<'EOF'
local all = {}
function init()
  for i = 1, 1000 do all[i] = wrk.format("GET", "/" .. i % 20, {X = ("x"):rep(math.random(600))}) end
end
function request() return all[math.random(1000)] end
EOF
}

service() { meshctl n2 service create -q --runtime process --constraint node.hostname==n2 --name "$@"; }

page_service() { # NAME PORT OPTION...
  service "$1" -p "$2:80" "${@:3}" haproxy -db -f "$RUN/page.cfg"
  await_page client "$(ip_of n1):$2"
}

await_page() { # NODE [COMMAND...] ADDRESS
  await on "${@:1:$#-1}" curl -fs --noproxy '*' -o /dev/null -m 2 "http://${!#}/" || die "no response from ${!#} in $MESHD_CLUSTER"
}

# With CORES=own, binds each node's programs to one CPU, and has that CPU receive the node's packets (RPS), as on
# separate machines. The client gets a third CPU, or else shares n1's.
assign_cores() {
  local node cpus number=0
  [ "$CORES" = own ] || return 0
  mapfile -t cpus < <(awk -v RS='[\t,\n]' -F- '{for (i = $1; i <= $NF; i++) print i}' <<<"$(taskset -pc $$ | sed 's/.*: //')")
  for node in n1 n2 client; do
    echo "${cpus[number++ % ${#cpus[@]}]}" >"$RUN/$node/cpu"
    on $node sh -c 'sed -n "s/^Cpus_allowed:\s*//p" /proc/self/status | tee /sys/class/net/eth0/queues/rx-*/rps_cpus'
  done
}

# With VPN=wireguard, the nodes' VXLAN goes through wireguard-go, whose device is a TUN like Tailscale's.
vtep_of() { if [ -n "$VPN" ]; then echo "10.251.0.${1#n}"; else ip_of "$1"; fi; }
MTU=${VPN:+1370} MTU=${MTU:-1450}

meshd_path() { # FLOW-CACHE
  local node
  "$TC/up" --nodes 2 --bare --flags "--flow-cache $1"
  assign_cores
  [ -z "$VPN" ] || up_wireguard
  write_pages
  for node in n1 n2; do start_meshd $node; done
  for node in n1 n2; do await_meshd $node; done
  meshctl n2 swarm init --data-path-addr "$(vtep_of n2)" --advertise-addr "$(ip_of n2)"
  meshctl n1 swarm join --data-path-addr "$(vtep_of n1)" --token "$(meshctl n2 swarm join-token -q worker)" "$(ip_of n2):2377"
  meshctl n2 network create --driver overlay --attachable bench
  [[ ! $LOADS =~ beside|download|udp ]] || service stream --network bench -p $STREAM_PORT:5201 -p $STREAM_PORT:5201/udp iperf3 -s
  page_service page $PAGE_PORT --network bench
  if [[ $LOADS = *encrypted* ]]; then
    meshctl n2 network create --driver overlay --opt encrypted encrypted
    page_service encrypted $ENCRYPTED_PORT --network encrypted
  fi
  if [[ $LOADS = *preserve* ]]; then
    page_service preserve $PRESERVE_PORT --network bench --label io.meshd.port.$PRESERVE_PORT.client-address=preserve
    [[ $(meshctl n1 counters) = *ingress.preserve.$PRESERVE_PORT/tcp.kept* ]] || die "the client's address is not preserved"
  fi
  if [[ $LOADS = *vip* ]]; then
    on n1 ip netns add caller
    meshctl n1 endpoint attach --network bench --netns /run/netns/caller
    api n2 GET /services/page | jq -r '.Endpoint.VirtualIPs[-1].Addr | sub("/.*"; "")' >"$RUN/vip"
    await_page n1 ip netns exec caller "$(<"$RUN/vip")"
  fi
}

swarm_overlay() { # NODE OTHER-NODE
  on "$1" sh -ec '
    ip netns add overlay
    ip -n overlay link add br0 up mtu "$1" type bridge
    ip link add vx0 netns overlay mtu "$1" type vxlan id 77 dstport 4789 remote "$0"
    ip -n overlay link set vx0 master br0 up' "$(vtep_of "$2")" "$MTU"
}

swarm_endpoint() { # NODE NAMESPACE ADDRESS
  on "$1" sh -ec '
    ip netns add "$0"
    ip -n overlay link add "to-$0" up master br0 mtu "$2" type veth peer name eth0 mtu "$2" netns "$0"
    ip -n "$0" addr add "$1/24" dev eth0; ip -n "$0" link set eth0 up; ip -n "$0" link set lo up' "$2" "$3" "$MTU"
}

# Docker Swarm's devices and hops: DNAT to the gateway bridge, the load balancer's sandbox, masquerade, overlay bridge,
# kernel VXLAN, overlay bridge, task. A virtual IP is an address of the sandbox. A second DNAT stands in for IPVS, and
# Docker's filter chains are left out; both favour Swarm.
swarm_path() {
  "$TC/up" --nodes 2 --bare
  assign_cores
  [ -z "$VPN" ] || up_wireguard
  write_pages
  swarm_overlay n1 n2
  swarm_overlay n2 n1
  swarm_endpoint n1 sandbox 10.250.0.2
  swarm_endpoint n1 caller 10.250.0.3
  swarm_endpoint n2 task 10.250.0.10
  echo 10.250.0.2 >"$RUN/vip"
  start_program n2 haproxy ip netns exec task haproxy -db -f "$RUN/page.cfg"
  start_program n2 iperf3 ip netns exec task iperf3 -s
  on n1 sh -ec '
    ip link add gwbridge up type bridge; ip addr add 10.252.0.1/24 dev gwbridge
    ip link add gwport up master gwbridge type veth peer name eth1 netns sandbox
    ip -n sandbox addr add 10.252.0.2/24 dev eth1; ip -n sandbox link set eth1 up
    ip -n sandbox route add default via 10.252.0.1
    sysctl -qw net.ipv4.ip_forward=1
    ip netns exec sandbox sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.all.send_redirects=0 net.ipv4.conf.eth0.send_redirects=0'
  on n1 nft -f - <<EOF
table ip swarm {
  chain in {
    type nat hook prerouting priority dstnat
    iifname eth0 meta l4proto { tcp, udp } th dport $PAGE_PORT-$PRESERVE_PORT dnat to 10.252.0.2
  }
}
EOF
  on n1 ip netns exec sandbox nft -f - <<EOF
table ip swarm {
  chain in {
    type nat hook prerouting priority dstnat
    tcp dport { 80, $PAGE_PORT, $ENCRYPTED_PORT, $PRESERVE_PORT } dnat to 10.250.0.10:80
    meta l4proto { tcp, udp } th dport $STREAM_PORT dnat to 10.250.0.10:5201
  }
  chain out {
    type nat hook postrouting priority srcnat
    oifname eth0 masquerade
  }
}
EOF
  await_page client "$(ip_of n1):$PAGE_PORT"
}
