# Shared by the scripts of this folder; not run by itself.
#
# A cluster is a folder of state, $RUN, and one holder process per node. The holder is process 1 of
# its own PID namespace and keeps the network, mount, UTS and cgroup namespaces of the node alive:
#
#   n1..nN     a node each: eth0 with 10.99.0.N/24, default route over the client
#   client     10.99.0.254/24, in no cluster; also the outside world: 192.0.2.1 (RFC 5737) is here
#   underlay   the bridge between them; with --direct n1 and n2 are joined by one veth instead.
#              It also has the slow, far or lossy links of test-cluster/link
#
# With --ipv6 they have fd00:99::N and fd00:99::254 instead, and no IPv4 address there.
#
# Nothing of a cluster is in the host's own namespaces, so the end of the holders is the end of every
# process, device, mount and namespace in it, tasks that outlived their meshd included. What is left
# then is $RUN and one branch of the cgroup tree.
#
# With `up --rootless` all of this is inside one user namespace of an ordinary user, who is root there:
# `userns` holds it, and each script goes on inside (need_root).
#
# MESHD_CLUSTER names the cluster (default "default"); clusters with different names, or of different
# checkouts, cannot meet. MESHD_ENGINE chooses the Docker Engine of new clusters, as `up --engine` does.

TC=$(cd "${BASH_SOURCE[0]%/*}" && pwd)
ARGUMENTS=("$@") # of the script that sources this
CLUSTER=${MESHD_CLUSTER:-default}
RUN=$TC/.run/$CLUSTER
MARK=meshd-cluster:$RUN
SOCKET=/run/meshd/meshd.sock
OUTSIDE_IP=192.0.2.1
CACHE=/var/cache/meshd-test-cluster
case :$PATH: in *:/usr/sbin:*) ;; *) PATH=$PATH:/usr/sbin:/sbin ;; esac # not on an ordinary user's
PATH=$RUN/engine:$PATH # a link to the programs of the chosen Engine, if any

# addresses: of the cluster's family.
addresses() {
  PREFIX=10.99.0. LENGTH=24
  [ ! -e "$RUN/ipv6" ] || PREFIX=fd00:99:: LENGTH=64
  CLIENT_IP=${PREFIX}254
}
addresses

say() { printf '%s\n' "$*" >&2; }
die() { printf '%s: %s\n' "$(basename "$0")" "$*" >&2; exit 1; }

[[ $CLUSTER =~ ^[a-zA-Z0-9][a-zA-Z0-9_-]{0,40}$ ]] ||
  die "MESHD_CLUSTER must be letters, digits, - and _: $CLUSTER"

# The comment at the head of a script is its help.
help_wanted() {
  case ${1:-} in
    -h | --help) awk 'NR > 1 { if (!/^#/) exit; sub("^# ?", ""); print }' "$0"; exit ;;
  esac
}

# Who is not root is so in the user namespace of the cluster that they made: there the script begins anew.
need_root() {
  [ "$EUID" != 0 ] || return 0
  holder userns >/dev/null ||
    die "must be run as root: it makes network namespaces and devices (or begin with: test-cluster/up --rootless)"
  inside_userns "$0" "${ARGUMENTS[@]}"
}

# inside_userns COMMAND...: becomes the command, as root of the cluster's user namespace.
inside_userns() {
  local command
  command=$(readlink -f "$1")
  shift
  MESHD_USERNS=1 exec nsenter -t "$(holder userns)" --user --preserve-credentials --mount --pid -- "$command" "$@"
}

# as_own_root [OPTION...] COMMAND...: in a new user namespace, in which this user is root; options are of
# unshare. Where /etc/subuid gives this user more IDs (package uidmap), other users exist there too.
as_own_root() {
  local ids=()
  ! command -v newuidmap >/dev/null || ! unshare --map-root-user --map-auto true 2>/dev/null || ids=(--map-auto)
  unshare --map-root-user "${ids[@]}" "$@"
}

# make_userns: the cluster's, with a PID namespace in it, whose end is the end of all.
make_userns() {
  mkdir -p "$RUN/userns"
  rm -f "$RUN/userns/holder"
  as_own_root --mount --pid --fork --propagation private -- setsid bash "$TC/lib/userns-init" "$MARK" "$RUN/userns" </dev/null >"$RUN/userns/boot.log" 2>&1 &
  await written_by $! "$RUN/userns/holder" || die "no user namespace for you: $(tail -n 3 "$RUN/userns/boot.log")"
}

. "$TC/lib/programs.sh"

# build [MAVEN-ARG...]: compiles what is missing or older than its source, without tests, linters, SBOM and AOT caches
# (lib/train makes those). MESHD_BUILT=1 says that it need not look.
build() {
  [ -z "${MESHD_BUILT:-}" ] || return 0
  local stamp=$TC/target/.built
  if [ $# = 0 ] && [ -e "$stamp" ] && [ -z "$(find "$TC/.." -newer "$stamp" \( -path '*/src/main/*' -o -name pom.xml \) \
    -not -path '*/target/*' -print -quit 2>/dev/null)" ]; then return; fi
  mkdir -p "$TC/target"
  touch "$stamp.$$" # an edit during the build is newer
  say "building meshd (the first time this downloads Maven and the libraries)"
  (cd "$TC/.." && MAVEN_OPTS="--sun-misc-unsafe-memory-access=allow ${MAVEN_OPTS:-}" "$TC/lib/incremental" ./mvnw -q -B -T2 package -Dmaven.test.skip=true "$@") >&2 || die "the build failed"
  rm -f "$TC"/target/*.aot # made with another JDK, perhaps
  mv "$stamp.$$" "$stamp"
}

# build_and_train: also makes the AOT caches. They only make starts faster, so a failure stops nothing.
build_and_train() {
  [ -z "${MESHD_BUILT:-}" ] || return 0
  build
  [ -s "$TC/target/meshd.aot" ] || say "training the AOT caches"
  "$TC/lib/train" >"$TC/target/train.log" 2>&1 || say "no AOT cache was made (see $TC/target/train.log): meshd will start slower"
}

# release_commit VERSION|previous: prints its commit, from the file `releases`; fails for an unknown version.
release_commit() {
  awk -v wanted="$1" '/^[0-9]/ && ($1 "" == wanted || wanted == "previous") { commit = $2 }
    END { if (commit == "") exit 1; print commit }' "$TC/releases"
}

# --- holders -------------------------------------------------------------------------------------

# await COMMAND...: runs it until it succeeds, first every 10 ms, later four times a second. Fails after
# three minutes, which only a hang takes, or when the command returns 2: it never will succeed. A pause is
# no process: to start `sleep` costs more than most of these commands.
await() {
  local until=$((SECONDS + 180)) millis=10 never code=0 seconds
  exec {never}<> <(:)
  until "$@"; do
    code=$?
    [ $code != 2 ] && [ $SECONDS -lt $until ] || break
    printf -v seconds '0.%03d' $millis
    read -r -t "$seconds" -u "$never" _ || true
    [ $millis -ge "${AWAIT_MILLIS:-250}" ] || millis=$((millis * 3 / 2))
    code=0
  done
  exec {never}<&-
  return $code
}

# written_by PID FILE: whether it is there and not empty; 2 when the process has ended without it.
written_by() {
  [ ! -s "$2" ] || return 0
  kill -0 "$1" 2>/dev/null || [ -s "$2" ] || return 2
  return 1
}

# What find_... finds is in REPLY: the tests ask thousands of times, and each $(...) is a process.

find_start() { # PID: clock ticks since boot at its start, which makes a pid unique
  local s
  { read -r s <"/proc/$1/stat"; } 2>/dev/null || return 1
  s=${s##*) }
  set -- $s
  REPLY=${20}
}

find_pid() { # FILE: the process that was written there, unless it has ended
  local pid started
  { read -r pid started <"$1"; } 2>/dev/null || return 1
  find_start "$pid" && [ "$REPLY" = "$started" ] || return 1
  REPLY=$pid
}

# find_holder NODE: pid of the node's process 1 as the host sees it; fails when the node is not there.
find_holder() { find_pid "$RUN/$1/holder"; }
holder() { find_holder "$1" && echo "$REPLY"; }

nodes() { # n1..nN that `up` made, running or not
  local d
  for d in $(ls -d "$RUN"/n[0-9]* 2>/dev/null | sort -V); do basename "$d"; done
}

need_node() {
  [ -d "$RUN" ] || die "there is no cluster: make one with test-cluster/up"
  [ -d "$RUN/$1" ] || die "no such node: $1 (there are: $(nodes | tr '\n' ' ')client)"
}

ip_of() { echo "$PREFIX${1#n}"; }

# at ADDRESS PORT: both in one word.
at() { case $1 in *:*) echo "[$1]:$2" ;; *) echo "$1:$2" ;; esac; }

# boot NODE: makes the namespaces of a node, or of the client or the underlay.
boot() {
  local node=$1
  holder "$node" >/dev/null && return
  mkdir -p "$RUN/$node"
  rm -f "$RUN/$node/holder" "$RUN/$node/meshd.pid"
  local cgroup
  if cgroup=$(cgroup_root); then mkdir -p "$cgroup/$node"; fi
  (
    enter_cgroup "$node"
    exec setsid unshare --fork --pid --mount --uts --net --cgroup --propagation private -- \
      env -i PATH="$PATH" ${MESHD_USERNS:+MESHD_USERNS=1} bash "$TC/lib/node-init" "$MARK" "$node" "$RUN/$node" "$OUTSIDE_IP" \
      </dev/null >"$RUN/$node/boot.log" 2>&1
  ) &
  await written_by $! "$RUN/$node/holder" || die "could not make the namespaces of $node: $(tail -n 3 "$RUN/$node/boot.log")"
}

cgroup_root() { # this cluster's branch, named by the folder so that checkouts do not meet
  local mount
  if [ -s "$RUN/cgroup" ]; then read -r mount <"$RUN/cgroup" && echo "$mount" && return; fi
  mount=$(awk '$3 == "cgroup2" {print $2; exit}' /proc/mounts)
  [ -n "$mount" ] && [ -w "$mount" ] || return 1
  mount=$mount/meshd-cluster-$(printf %s "$RUN" | cksum | cut -d' ' -f1)
  [ ! -d "$RUN" ] || echo "$mount" >"$RUN/cgroup"
  echo "$mount"
}

# enter_cgroup NODE: puts the calling shell, and what it starts, into the node's branch of the tree, and on
# the CPU that the node's file `cpu` names, if it has one.
enter_cgroup() {
  local cgroup shell=$BASHPID
  [ ! -s "$RUN/$1/cpu" ] || taskset -pc "$(<"$RUN/$1/cpu")" "$shell" >/dev/null
  { read -r cgroup <"$RUN/cgroup"; } 2>/dev/null || cgroup=$(cgroup_root) || return 0
  [ -d "$cgroup/$1" ] || return 0
  echo "$BASHPID" >"$cgroup/$1/cgroup.procs" 2>/dev/null || true
}

# power_off NODE: ends the node and all in it at once, as if the plug were pulled; its data stays.
power_off() {
  local pid
  pid=$(holder "$1") || return 0
  kill -KILL "$pid" 2>/dev/null || true
  await gone "$pid" || die "$1 (pid $pid) does not end"
  rm -f "$RUN/$1/holder"
}

gone() { ! find_start "$1"; }

# --- links ---------------------------------------------------------------------------------------

# bridge_of NODE: the underlay's own, or that of the site where test-cluster/link has put the node.
bridge_of() { if [ -s "$RUN/$1/bridge" ]; then echo "$(<"$RUN/$1/bridge")"; else echo br0; fi; }

# wire NODE: joins eth0 of the node to its bridge and gives it its address.
wire() {
  local node=$1 addr=$2 pid underlay
  pid=$(holder "$node")
  underlay=$(holder underlay)
  # The kernel takes the namespaces of a node without power apart when it has time: its port may be there.
  nsenter -t "$underlay" -n ip link del "$node" 2>/dev/null || true
  nsenter -t "$underlay" -n ip link add "$node" type veth peer name eth0 netns "$pid" ||
    die "could not join $node to the underlay"
  nsenter -t "$underlay" -n ip link set "$node" master "$(bridge_of "$node")" up
  offloads underlay "$node" port
  address "$node" "$addr"
}

# wire_direct: n1 and n2 joined by one veth, as two machines by one cable.
wire_direct() {
  nsenter -t "$(holder n1)" -n ip link add eth0 type veth peer name eth0 netns "$(holder n2)"
  address n1 "$(ip_of n1)"
  address n2 "$(ip_of n2)"
}

address() { # NODE ADDRESS
  nsenter -t "$(holder "$1")" -n ip -batch - <<EOF
addr add $2/$LENGTH dev eth0 $([ -e "$RUN/ipv6" ] && echo nodad || echo brd +)
link set eth0 up
$([ "$1" = client ] && echo "addr add $OUTSIDE_IP/32 dev lo" || echo "route add default via $CLIENT_IP")
EOF
  offloads "$1" eth0 nic
}

# offloads NAMESPACE DEVICE nic|port: what the wire can offload, WIRE=plain|notunnel|full (unset: full).
#   plain     every frame is cut to the MTU before it leaves, as by a NIC that segments nothing; GRO on
#   notunnel  no segmentation of tunnelled packets, as a NIC with USO but without VXLAN offload
#   full      what a veth offers
# The bridge's own ports pass on what they get: no joining of frames in the middle of the wire.
offloads() {
  local wire off
  wire=$(cat "$RUN/wire")
  [ "$wire" = full ] && return
  off="tx-udp_tnl-segmentation off tx-udp_tnl-csum-segmentation off"
  if [ "$wire" = plain ]; then
    off="$off tx-udp-segmentation off tso off"
    [ "$3" = port ] || off="$off gro on"
  fi
  # shellcheck disable=SC2086
  nsenter -t "$(holder "$1")" -n ethtool -K "$2" $off >/dev/null 2>&1 ||
    die "ethtool refused the settings of wire $wire on $2 of $1"
}

# --- meshd ---------------------------------------------------------------------------------------

# meshd_pid NODE: pid as seen inside the node; fails when it does not run.
meshd_pid() {
  local host
  host=$(meshd_host_pid "$1") || return 1
  awk '/^NSpid:/ {print $NF}' "/proc/$host/status"
}

meshd_host_pid() { host_pid "$1" meshd; }

# host_pid NODE PROGRAM: of what start_program started; fails when it does not run.
host_pid() { find_pid "$RUN/$1/$2.pid" && echo "$REPLY"; }

# start_program NODE PROGRAM COMMAND...: starts it inside, unless it runs; its output goes to
# PROGRAM.log. Does not wait. $VARIABLES: of its environment. No signal is ignored there, also where
# nohup started this.
start_program() {
  local node=$1 program=$2 pid
  shift 2
  host_pid "$node" "$program" >/dev/null && return
  rm -f "$RUN/$node/$program.pid"
  pid=$(holder "$node") || die "$node is not up"
  (enter_cgroup "$node" && exec nsenter -t "$pid" --mount --root --wd --uts --net --pid --cgroup -- \
    env -i --default-signal HOME=/root PATH="$TC/bin:$PATH" LANG=C.UTF-8 "${VARIABLES[@]}" \
    setsid bash "$TC/lib/launch" "$RUN/$node/$program" "$@" 9</proc)
  await test -s "$RUN/$node/$program.pid" ||
    die "$program of $node was not started: $(tail -n 3 "$RUN/$node/$program.log")"
}

# start_meshd NODE: starts it; does not wait. It logs into the FIFO meshd.pipe, if a test has made one.
# MESHD_LAUNCHER names bin/meshd of another checkout to start instead.
start_meshd() {
  local piped=() listeners=(--metrics-addr "$(at "$(ip_of "$1")" 9323)" --page-addr "$(at "$(ip_of "$1")" 7980)")
  ! grep -qs -e --metrics-addr "$RUN/flags" || listeners=() # the cluster has its own
  [ ! -p "$RUN/$1/meshd.pipe" ] || piped=(sh -c 'exec "$@" >"$0" 2>&1' "$RUN/$1/meshd.pipe")
  # shellcheck disable=SC2207
  local VARIABLES=(JAVA_HOME="$JAVA_HOME" ${MESHD_OPTS:+"MESHD_OPTS=$MESHD_OPTS"} $(cat "$RUN/env" 2>/dev/null || true))
  # shellcheck disable=SC2046
  start_program "$1" meshd "${piped[@]}" "${MESHD_LAUNCHER:-$TC/bin/meshd}" "${listeners[@]}" $(cat "$RUN/flags" 2>/dev/null || true) $(flow_cache "$1")
}

# flow_cache NODE: the flag that has its kernel carry frames, if `up --flow-cache` named the node.
flow_cache() {
  case " $(cat "$RUN/flow-cache" 2>/dev/null) " in *" $1 "* | " all ") echo --flow-cache kernel ;; esac
}

# await_meshd NODE: until its API answers, and its membership is there if it had one before.
await_meshd() {
  await_answer "$1" meshd meshd_answers "$1"
}

# meshd_answers NODE: a socket that is older than this start of meshd is one that the last one left.
meshd_answers() {
  local pid
  find_holder "$1"
  pid=$REPLY
  [ "/proc/$pid/root$SOCKET" -nt "$RUN/$1/meshd.pid" ] &&
    curl -fs -m 5 -o /dev/null --unix-socket "/proc/$pid/root$SOCKET" http://meshd/_ping
}

# await_plugin NODE: after a boot, until meshd has created its plugin's socket, which is when systemd starts dockerd.
await_plugin() {
  local AWAIT_MILLIS=20
  await_answer "$1" meshd test -S "/proc/$(holder "$1")/root/run/docker/plugins/meshd.sock"
}

# end_meshd NODE SIGNAL: and waits until it is gone.
end_meshd() { end_program "$1" meshd "$2"; }

# end_program NODE PROGRAM SIGNAL
end_program() {
  local pid
  pid=$(host_pid "$1" "$2") || { rm -f "$RUN/$1/$2.pid"; return 0; }
  kill "-$3" "$pid" 2>/dev/null || true
  await ended "$pid" || die "$2 of $1 (pid $pid) does not end on SIG$3"
  rm -f "$RUN/$1/$2.pid"
}

# ended PID: also when nobody has asked for its exit code yet.
ended() {
  local stat=
  { read -r stat <"/proc/$1/stat"; } 2>/dev/null || true
  case ${stat##*) } in "" | Z*) ;; *) return 1 ;; esac
}

# --- Docker --------------------------------------------------------------------------------------

# start_docker NODE: its own containerd and dockerd, whose data are in the node's folder. Returns when
# dockerd answers.
start_docker() {
  start_containerd "$1"
  start_dockerd "$1"
}

start_containerd() { # NODE
  local node=$1 data=$RUN/$1/docker
  local VARIABLES=()
  mkdir -p "$data"
  holder "$node" >/dev/null || die "$node is not up"
  # Not the host's configuration, which may be that of another version.
  printf '%s\n' 'version = 2' 'disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]' >"$data/containerd.toml"
  start_program "$node" containerd containerd --config "$data/containerd.toml" --root "$data/containerd" \
    --state /run/containerd --address /run/containerd/containerd.sock
}

start_dockerd() { # NODE
  local node=$1 data=$RUN/$1/docker pid
  local VARIABLES=() proxy=()
  pid=$(holder "$node")
  [ ! -x "$RUN/engine/docker-proxy" ] || proxy=(--userland-proxy-path "$RUN/engine/docker-proxy")
  await_answer "$node" containerd test -S "/proc/$pid/root/run/containerd/containerd.sock"
  # Only paths are set: a test that is about a setting writes the node's /etc/docker/daemon.json.
  # Its storage driver is what the file system below can bear: overlay2, or vfs.
  start_program "$node" dockerd dockerd --data-root "$data/data" --exec-root /run/docker \
    --pidfile /run/docker.pid --host unix:///run/docker.sock \
    --containerd /run/containerd/containerd.sock "${proxy[@]}"
  await_answer "$node" dockerd \
    curl -fs -m 5 --unix-socket "/proc/$pid/root/run/docker.sock" -o /dev/null http://docker/_ping
}

# await_answer NODE PROGRAM COMMAND...: until the command succeeds; the program must go on running.
await_answer() {
  local node=$1 program=$2
  shift 2
  await answers_or_ended "$node" "$program" "$@" ||
    if find_pid "$RUN/$node/$program.pid"; then
      die "$program of $node does not answer; its log is $RUN/$node/$program.log"
    else
      die "$program of $node ended at once: $(tail -n 5 "$RUN/$node/$program.log")"
    fi
}

answers_or_ended() { # NODE PROGRAM COMMAND...
  find_pid "$RUN/$1/$2.pid" || return 2
  shift 2
  "$@" 2>/dev/null || return 1
}

# end_docker NODE SIGNAL: dockerd, and with TERM containerd too.
end_docker() {
  end_program "$1" dockerd "$2"
  [ "$2" != TERM ] || end_program "$1" containerd TERM
}

# api NODE METHOD PATH [JSON]: asks its meshd, and prints the answer; a meshctl costs twenty times as much.
api() {
  find_holder "$1"
  curl -sS --fail-with-body -X "$2" -d "${4:-}" --unix-socket "/proc/$REPLY/root$SOCKET" "http://meshd/v1.45$3"
}

meshctl() { # NODE ARGS...
  local node=$1
  shift
  "$TC/exec" "$node" meshctl "$@"
}
