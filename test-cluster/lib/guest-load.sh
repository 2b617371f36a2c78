# shellcheck shell=bash disable=SC2016 # the guest and awk expand what is in single quotes
# Sourced by test-cluster/guests: the guest serves a published port under load, with both settings of flow-cache. This
# shows the loops' scheduling on an old kernel and in the unit's cgroup. An emulated machine says nothing about speed.

SCHED_OTHER=0 SCHED_RR=2 SCHED_BATCH=3
# Prefixes of thread names. The threads in the node's namespace are the proxy loops and the idle DNS server.
DATA_LOOPS=meshd-data PROXY_LOOPS=netns-

load_scenario() {
  step prepare
  step boot_guest EPYC-Milan
  step install_package
  step form_cluster --flow-cache kernel
  step publish_page
  step check_load_with_fast_path
  step turn_fast_path_off
  step check_load_in_userspace
}

# --- helpers -------------------------------------------------------------------------------------

# policies PREFIX: prints the different scheduling policies of meshd's threads with such a name.
policies() {
  guest 'cat /proc/$(systemctl show meshd -p MainPID --value)/task/*/stat 2>&-; true' |
    awk -v name="($1" 'index($2, name) == 1 {sub(/.*\) /, ""); print $39}' | sort -u | xargs
}

one_batches() { [[ " $(policies "$1") " = *" $SCHED_BATCH "* ]]; } # PREFIX

loops_are_idle() { prints "data $SCHED_RR, proxy $SCHED_OTHER." echo "data $(policies $DATA_LOOPS), proxy $(policies $PROXY_LOOPS)."; }

# Prints the VXLAN datagrams that the guest has sent, and the number of their batches.
sent() {
  manager counters --format '{{.Name}} {{.Value}}' | awk '{n[$1] = $2} END {print n["vxlan.tx_datagrams"] + 0, n["vxlan.tx_batches"] + 0}'
}
has_sent() { (($(sent | cut -d' ' -f1) >= $1)); } # DATAGRAMS

# serve_load CONNECTIONS [PREFIX...]: sends keep-alive requests until one of each kind of loops is SCHED_BATCH, and for
# 100 datagrams per connection. None may fail. Sets REQUESTS, and PER_100_BATCHES to the datagrams in 100 batches.
serve_load() {
  local before loops report=$RUN/client/wrk.log
  eventually prints nginx on client curl -s -m 120 "http://$GUEST_IP:8080/"
  eventually loops_are_idle
  before=$(sent)
  rm -f "$report"
  start_program client wrk wrk -t1 -c"$1" -d1h --timeout 60s "http://$GUEST_IP:8080/"
  for loops in "${@:2}"; do eventually one_batches "$loops"; done
  eventually has_sent $((${before% *} + 100 * $1))
  end_program client wrk INT
  cat "$report"
  ! grep -qE 'Socket errors|Non-2xx| 0 requests in' "$report" || die "requests failed"
  REQUESTS=$(awk '/requests in/ {print $1}' "$report")
  PER_100_BATCHES=$(awk '{print int(100 * ($3 - $1) / ($4 - $2))}' <<<"$before $(sent)")
  echo "$PER_100_BATCHES datagrams in 100 batches"
  eventually loops_are_idle
}

# Prints how many frames of endpoints the eBPF programs have left to the data loops.
left_to_userspace() { guest 'cat /sys/class/net/mfct*/statistics/tx_packets' | awk '{sum += $1} END {print sum}'; }

underlay_has_filter() {
  prints meshd_underlay guest "tc filter show dev \$(ip -o address show to ${GUEST_VTEP:-$GUEST_IP} | cut -d' ' -f2) ingress"
}

# --- steps ---------------------------------------------------------------------------------------

publish_page() {
  prints 300 guest cat /sys/fs/cgroup/system.slice/meshd.service/cpu.weight
  create_service page n1 --runtime process --network plain -p 8080:80 "$TC/lib/nginx-server"
  eventually all_services_run
}

check_load_with_fast_path() {
  local left
  eventually underlay_has_filter
  serve_load 64 $PROXY_LOOPS
  left=$(left_to_userspace)
  echo "$left frames were left to userspace"
  ((left < REQUESTS / 2)) || die "the eBPF programs did not forward the requests"
}

# On both nodes, because a node with the fast path is sent no padded batches.
turn_fast_path_off() {
  manager swarm update --flow-cache off
  guest systemctl restart meshd
  eventually prints 'systemctl reload meshd' meshctl n1 doctor --local --all
  "$TC/stop" --replaced n1
  "$TC/start" n1
}

check_load_in_userspace() {
  local alone
  serve_load 1
  [[ $(guest 'ss -Huln') = *:65400* ]] || die "there is no light loop: the kernel has refused its steering program"
  alone=$PER_100_BATCHES
  serve_load 64 $DATA_LOOPS $PROXY_LOOPS
  ((PER_100_BATCHES >= 2 * alone)) || die "batches did not double under load"
  check_no_restarts
}
