# shellcheck shell=bash disable=SC2016,SC2034,SC2154 # awk expands single quotes; benchmarks/mesh shares the variables
# Sourced by benchmarks/mesh: the loads on emulated links. Their clusters have a third node, and the site's three ports:
# SITE_PORT has a task on n2, SPREAD_PORT on every node, and ZONES_PORT on n2 and n3. n3 is in another zone.
LINK_LOADS="gigabit far_client far_task far_both lossy_client lossy_node sites"

# links_of LOAD: prints the arguments of test-cluster/link, a line for each link. A queue holds a round trip's bytes.
links_of() {
  case $1 in
    gigabit) echo client rtt=1 up=1000 down=1000 queue=1000 ;;
    far_client) echo client rtt=30 up=100 down=100 queue=375 ;;
    far_task) echo n2 rtt=80 up=100 down=100 queue=1000 ;;
    far_both) echo client rtt=100 up=100 down=100 queue=1250 && links_of far_task ;;
    lossy_client) echo client rtt=30 loss=0.5 up=100 down=100 queue=375 && links_of far_task ;;
    lossy_node) echo n3 loss=5 ;;
    sites) echo n3 rtt=50 up=100 down=100 queue=625 ;;
  esac
}

linked_nodes() { links_of "$1" | cut -d' ' -f1; }

# run_on_links LOAD: prints "FIGURE VALUE" for each of its figures, and for what its emulators did meanwhile.
run_on_links() {
  local before began
  before=$(emulator_totals "$1") began=$(now)
  case $1 in
    gigabit) steady_download 1 ;;
    far_client | far_task) steady_download 2 && response_times ;;
    far_both) response_times ;;
    lossy_client) steady_download 2 ;;
    lossy_node) visitors "$SPREAD_PORT" ;;
    sites) visitors "$ZONES_PORT" ;;
  esac
  awk -v ms=$((($(now) - began) / 1000)) '{
    frames = $5 - $1
    print "link_late_%", (frames ? 100 * ($6 - $2) / frames : 0) "\nlink_overruns", $7 - $3 "\nlink_cpu_%", 100 * ($8 - $4) / ms
  }' <<<"$before $(emulator_totals "$1")"
}

# emulator_totals LOAD: prints the frames, late frames, overruns and CPU time of its links.
emulator_totals() {
  local node
  for node in $(linked_nodes "$1"); do "$TC/link" --stats "$node"; done |
    awk '{sub(/^(up|down)_/, ""); sum[$1] += $2} END {print sum["frames"], sum["late"], sum["overruns"], sum["cpu_ms"]}'
}

# steady_download SECONDS: the rate for 2 T seconds, after so many of slow start.
steady_download() {
  T=$((2 * T)) stream mbit_s 'select(.end.sender_tcp_congestion == "cubic") | .end.sum_received.bits_per_second / 1e6' -R -O "$1"
}

# The time for a small and a large file, each on a new connection, as the median of three.
response_times() {
  local file
  await path_is_drained
  for file in 100b 1mb; do
    on client curl -fsS --noproxy '*' -m 60 -H 'Connection: close' -w '%{stderr}%{time_total}\n' \
      "http://$(ip_of n1):$SITE_PORT/$file?[1-3]" 2>&1 >/dev/null | sort -g | awk -v file=$file 'NR == 2 {print file "_ms", $1 * 1000}'
  done
}

# visitors PORT: up to 50 new connections a second, from five clients, for the small file.
visitors() {
  local report
  report=$(on client hey -n $((100 * T)) -c 5 -q 10 -t 60 -disable-keepalive -o csv "http://$(ip_of n1):$1/100b")
  [ "$(grep -c ',200,' <<<"$report")" = $((100 * T)) ] || die "requests through $contender failed"
  sed 1d <<<"$report" | sort -g |
    awk -F, '{ms[NR] = $1 * 1000; sum += ms[NR]} END {print "mean_ms", sum / NR "\np95_ms", ms[int(NR * 0.95)]}'
}

# in_each_namespace COMMAND...: in the network namespaces of the client, the nodes, the daemons and the tasks.
in_each_namespace() {
  local node
  for node in client $(nodes); do
    on "$node" sh -ec '"$@"; for space in /run/netns/* /run/meshd/netns/*; do [ ! -e "$space" ] || nsenter "--net=$space" "$@"; done' - "$@"
  done
}

# By its routes, because a namespace may choose as its default only what the machine's sysctl allows.
use_cubic() {
  in_each_namespace sh -ec 'ip route | grep -v linkdown | while read -r route; do ip route change $route congctl cubic; done'
}

connect_links() { # LOAD
  local arguments
  while read -ra arguments; do "$TC/link" "${arguments[@]}"; done < <(links_of "$1")
  in_each_namespace ip tcp_metrics flush # round trips that the kernel has learned on other links
}

remove_links() { # LOAD
  local node
  for node in $(linked_nodes "$1"); do "$TC/link" --remove "$node"; done
}
