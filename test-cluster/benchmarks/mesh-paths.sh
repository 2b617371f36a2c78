# shellcheck shell=bash disable=SC2016 # the nodes' shells expand what is in single quotes
# Sourced by benchmarks/mesh: builds a contender's cluster. The servers are on n2. n1 has the published ports, and the
# namespace `caller`, which is on the servers' overlay. $RUN/vip has the web server's virtual IP. The LOCAL ports have
# their servers on n1. With NODES=3 there is also a site of files, for mesh-links.sh.
PAGE_PORT=8080 STREAM_PORT=8081 ENCRYPTED_PORT=8082 PRESERVE_PORT=8083 LOCAL_PAGE_PORT=8084 LOCAL_STREAM_PORT=8085
SITE_PORT=8086 SPREAD_PORT=8087 ZONES_PORT=8088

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

# Writes two files, and the script $RUN/site/serve, which serves them on port 81.
write_site() {
  mkdir "$RUN/site"
  head -c 100 /dev/urandom >"$RUN/site/100b"
  head -c 1000000 /dev/urandom >"$RUN/site/1mb"
  cat >"$RUN/site/conf" <<EOF
daemon off; master_process off; user root; pid /run/site.pid; events {}
http {
  access_log off; $(printf '%s_temp_path /run/site; ' client_body proxy fastcgi uwsgi scgi)
  server { listen 81; root $RUN/site; sendfile on; }
}
EOF
  echo "exec nginx -e stderr -c $RUN/site/conf" >"$RUN/site/serve"
}

# service NAME OPTION... COMMAND...: with a task on each node that meets the constraint $PLACE; by default on n2.
service() { meshctl n2 service create -q --runtime process --mode global --constraint "${PLACE:-node.hostname==n2}" --name "$@"; }

site_service() { # NAME PORT OPTION...
  service "$1" -p "$2:81" --network bench "${@:3}" sh "$RUN/site/serve"
  await_page client "$(ip_of n1):$2/100b?"
}

site_services() {
  local place
  write_site
  site_service site $SITE_PORT
  [[ $LOADS != *lossy_node* ]] || PLACE=node.hostname!=none site_service spread $SPREAD_PORT
  [[ $LOADS = *sites* ]] || return 0
  for place in n1=a n2=a n3=b; do meshctl n2 node update --label-add "zone=${place#*=}" "${place%=*}"; done
  PLACE=node.hostname!=n1 site_service zones $ZONES_PORT --endpoint-prefer-same zone
}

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
  for node in $(nodes) client; do
    echo "${cpus[number++ % ${#cpus[@]}]}" >"$RUN/$node/cpu"
    on "$node" sh -c 'sed -n "s/^Cpus_allowed:\s*//p" /proc/self/status | tee /sys/class/net/eth0/queues/rx-*/rps_cpus'
  done
}

# With VPN=wireguard, the nodes' VXLAN goes through wireguard-go, whose device is a TUN like Tailscale's.
vtep_of() { if [ -n "$VPN" ]; then echo "10.251.0.${1#n}"; else ip_of "$1"; fi; }
MTU=${VPN:+1370} MTU=${MTU:-1450}

meshd_path() { # FLOW-CACHE
  local node
  "$TC/up" --nodes "$NODES" --bare --flags "--flow-cache $1"
  assign_cores
  [ -z "$VPN" ] || up_wireguard
  write_pages
  for node in $(nodes); do start_meshd "$node"; done
  for node in $(nodes); do await_meshd "$node"; done
  meshctl n2 swarm init --data-path-addr "$(vtep_of n2)" --advertise-addr "$(ip_of n2)"
  for node in $(nodes | grep -vx n2); do
    meshctl "$node" swarm join --data-path-addr "$(vtep_of "$node")" --token "$(meshctl n2 swarm join-token -q worker)" "$(ip_of n2):2377"
  done
  meshctl n2 network create --driver overlay --attachable bench
  [[ ! $LOADS =~ beside|download|udp ]] || service stream --network bench -p $STREAM_PORT:5201 -p $STREAM_PORT:5201/udp iperf3 -s
  page_service page $PAGE_PORT --network bench
  if [[ $LOADS = *local* ]]; then
    PLACE=node.hostname==n1 service local-stream --network bench -p $LOCAL_STREAM_PORT:5201 iperf3 -s
    PLACE=node.hostname==n1 page_service local-page $LOCAL_PAGE_PORT --network bench
  fi
  [ "$NODES" = 2 ] || site_services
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

swarm_overlay() { # NODE
  local other
  on "$1" sh -ec '
    ip netns add overlay
    ip -n overlay link add br0 up mtu "$0" type bridge
    ip link add vx0 netns overlay mtu "$0" type vxlan id 77 dstport 4789
    ip -n overlay link set vx0 master br0 up' "$MTU"
  for other in $(nodes | grep -vx "$1"); do
    on "$1" bridge -n overlay fdb append 00:00:00:00:00:00 dev vx0 dst "$(vtep_of "$other")"
  done
}

swarm_endpoint() { # NODE NAMESPACE ADDRESS
  on "$1" sh -ec '
    ip netns add "$0"
    ip -n overlay link add "to-$0" up master br0 mtu "$2" type veth peer name eth0 mtu "$2" netns "$0"
    ip -n "$0" addr add "$1/24" dev eth0; ip -n "$0" link set eth0 up; ip -n "$0" link set lo up' "$2" "$3" "$MTU"
}

# Docker Swarm's devices and hops: DNAT to the gateway bridge, the load balancer's sandbox, masquerade, overlay bridge,
# kernel VXLAN, overlay bridge, task. A virtual IP is an address of the sandbox. A second DNAT stands in for IPVS and its
# round robin, and Docker's filter chains are left out; both favour Swarm.
swarm_path() {
  local node
  "$TC/up" --nodes "$NODES" --bare
  assign_cores
  [ -z "$VPN" ] || up_wireguard
  write_pages
  for node in $(nodes); do
    swarm_overlay "$node"
    swarm_endpoint "$node" task "10.250.0.1${node#n}"
  done
  swarm_endpoint n1 sandbox 10.250.0.2
  swarm_endpoint n1 caller 10.250.0.3
  echo 10.250.0.2 >"$RUN/vip"
  for node in n1 n2; do
    start_program $node haproxy ip netns exec task haproxy -db -f "$RUN/page.cfg"
    start_program $node iperf3 ip netns exec task iperf3 -s
  done
  if [ "$NODES" = 3 ]; then
    write_site
    for node in $(nodes); do start_program "$node" nginx ip netns exec task sh "$RUN/site/serve"; done
  fi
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
    iifname eth0 meta l4proto { tcp, udp } th dport $PAGE_PORT-$ZONES_PORT dnat to 10.252.0.2
  }
}
EOF
  on n1 ip netns exec sandbox nft -f - <<EOF
table ip swarm {
  chain in {
    type nat hook prerouting priority dstnat
    tcp dport { 80, $PAGE_PORT, $ENCRYPTED_PORT, $PRESERVE_PORT } dnat to 10.250.0.12:80
    meta l4proto { tcp, udp } th dport $STREAM_PORT dnat to 10.250.0.12:5201
    tcp dport $LOCAL_PAGE_PORT dnat to 10.250.0.11:80
    tcp dport $LOCAL_STREAM_PORT dnat to 10.250.0.11:5201
    tcp dport $SITE_PORT dnat to 10.250.0.12:81
    tcp dport $SPREAD_PORT dnat to numgen inc mod 3 map { 0 : 10.250.0.11, 1 : 10.250.0.12, 2 : 10.250.0.13 } : 81
    tcp dport $ZONES_PORT dnat to numgen inc mod 2 map { 0 : 10.250.0.12, 1 : 10.250.0.13 } : 81
  }
  chain out {
    type nat hook postrouting priority srcnat
    oifname eth0 masquerade
  }
}
EOF
  await_page client "$(ip_of n1):$PAGE_PORT"
}
