# shellcheck shell=bash disable=SC2016 # the guest expands what is in single quotes
# Sourced by test-cluster/guests: what is done on a guest, and what must hold afterwards.

scenario() {
  step prepare
  if [ "$GUEST" = arm64 ]; then
    step boot_guest cortex-a76
    step install_package
    step form_cluster
    step run_process_tasks
    step check_process_tasks
    return
  fi
  local first_cpu=Westmere
  [ "$GUEST" != debian12 ] || first_cpu=EPYC-Milan # AVX2 and SHA, which Westmere lacks
  step boot_guest $first_cpu
  step install_package
  step open_firewall
  step form_cluster
  step run_process_tasks
  step run_containers
  step check_everything
  step check_doctor
  step run_privileged_task
  step disturb_host_network
  step take_docker_socket
  step upgrade_package
  step reboot_guest Westmere
  step check_after_reboot
  step cut_power_and_boot_without_address
  step check_everything
  step check_doctor
  step purge_package
}

# --- helpers -------------------------------------------------------------------------------------

# prints TEXT COMMAND...: whether the command's output contains the text.
prints() {
  local output
  output=$("${@:2}" 2>&1) || true
  [[ $output == *"$1"* ]] || { echo "expected \"$1\" from ${*:2}, but got: $output"; return 1; }
}

# doc_blocks FILE SECTION KINDS: the section's lines in code blocks whose kind matches the expression.
doc_blocks() {
  awk -v title="## $2" -v kinds="^($3)\$" '/^## / { section = $0 } section != title { next }
    /^```/ { inside = !inside; wanted = inside && substr($0, 4) ~ kinds; next } wanted' "$1"
}

# Every web server has the same file of 1.3 MB.
SERVER='cd "$(mktemp -d /run/www.XXXXXX)" && seq 200000 >data && exec busybox httpd -f -p 80'
CHECKSUM=$(seq 200000 | md5sum)

in_task() { # SERVICE COMMAND...: in its task on the guest
  manager exec "$(manager ps -q --filter "name=$1")" "${@:2}"
}
in_other_task() { # SERVICE COMMAND...: in its task on n1
  meshctl n1 exec "$(meshctl n1 ps -q --filter "name=$1")" "${@:2}"
}
# downloads HOST RUNNER...: the file arrives whole where the runner runs its command.
downloads() { eventually prints "$CHECKSUM" "${@:2}" sh -c "busybox timeout 120 busybox wget -qO- http://$1/data | md5sum"; }
reaches_outside() { eventually prints outside "$@" sh -c 'busybox timeout 60 busybox wget -qO- http://outside.example/ 2>&-'; }
# guest_docker ARG...: the guest's own client against its Engine, with the arguments as they are.
guest_docker() { guest docker "${@@Q}"; }

create_service() { # NAME NODE ARG...
  manager service create -d --name "$1" --constraint "node.hostname==$2" "${@:3}"
}
all_services_run() {
  local replicas
  replicas=$(manager service ls --format '{{.Name}} {{.Replicas}}') || return 1
  ! grep -v ' 1/1$' <<<"$replicas"
}

skip_make_caches() {
  guest 'dpkg-divert --no-rename --divert /usr/lib/meshd/make-caches.real /usr/lib/meshd/make-caches &&
    mkdir -p /usr/lib/meshd && ln -sf /bin/true /usr/lib/meshd/make-caches'
}

# --- steps ---------------------------------------------------------------------------------------

boot_guest() {
  dhcp on
  power_on "$1"
  guest systemctl is-system-running --wait
  guest 'uname -a; getconf PAGESIZE; free -m'
}

install_package() {
  guest mount -r /dev/vdb /mnt
  if [ -n "$CACHES" ] || [ "$GUEST" = arm64 ]; then skip_make_caches; fi
  [ -z "$CACHES" ] || guest cp -a /mnt/caches /var/cache/meshd
  [ "$SCENARIO" != debian12 ] || guest 'mkdir /etc/meshd && echo "flow-cache: kernel" >/etc/meshd/meshd.yaml'
  guest DEBIAN_FRONTEND=noninteractive apt-get install -y /mnt/meshd.deb
  guest systemctl is-active meshd
  [ "$GUEST" = arm64 ] || guest ls -l /var/cache/meshd/{meshd,meshctl}.aot
  prints Server guest meshctl version
}

# Types the manual's rules, and repeats the one for its port 8080 for the other published ports.
open_firewall() {
  local firewall=firewalld rules
  [ "$GUEST" != debian12 ] || firewall=ufw
  rules=$(doc_blocks "$TC/../docs/manual/FIREWALL.md" $firewall sh | sed '/8080/ { p; s/8080/8081/p; s/8081/53/; }' | grep .)
  guest "set -e; $rules"
}

# form_cluster [INIT-OPTION...]: VXLAN uses the addresses GUEST_VTEP and N1_VTEP, if they are set.
form_cluster() {
  local token
  # While the guest is busy, the other node's TLS handshakes time out and its heartbeats are missing.
  manager swarm init --advertise-addr "$GUEST_IP" --dispatcher-heartbeat 1m ${GUEST_VTEP:+"--data-path-addr=$GUEST_VTEP"} "$@"
  token=$(manager swarm join-token -q worker)
  await_meshd n1
  eventually meshctl n1 swarm join ${N1_VTEP:+"--data-path-addr=$N1_VTEP"} --token "$token" "$GUEST_IP:2377"
  manager network create -d overlay --attachable plain
  manager network create -d overlay --opt encrypted sealed
}

run_process_tasks() {
  create_service near guest --runtime process --network plain --network sealed -p 8080:80 \
    -p mode=host,published=8082,target=80 sh -c "$SERVER"
  create_service far n1 --runtime process --network plain -p 8081:80 -p 53:80 sh -c "$SERVER"
  create_service far-sealed n1 --runtime process --network sealed sh -c "$SERVER"
  eventually all_services_run
}

run_containers() {
  # Docker itself needs this beside Type=ether.
  [ "$GUEST" != debian12 ] ||
    guest 'printf "[Match]\nName=veth*\n[Link]\nUnmanaged=yes\n" >/etc/systemd/network/10-docker.network && networkctl reload'
  guest docker load --input /mnt/busybox.tar
  # Only a stop with its own signal, while network and disk still exist, leaves this file.
  create_service stopper guest --runtime process --network plain --restart-condition on-failure \
    --stop-signal USR1 --stop-grace-period 60s sh -c \
    'trap "busybox wget -qO /var/tmp/stopped http://outside.example/; exit 0" USR1; sleep 1000000 & wait'
  create_service box guest --network plain --no-resolve-image --stop-grace-period 1s busybox sleep 1000000
  guest docker -H "unix://$SOCKET" run -d --name own --restart always --stop-timeout 1 --network plain busybox sleep 1000000
  eventually all_services_run
}

check_process_tasks() {
  downloads far in_task near
  downloads far-sealed in_task near
  downloads near in_other_task far-sealed
  reaches_outside in_task near
  local address
  for address in "$GUEST_IP":{8080,8081,8082,53} "$(ip_of n1):8080"; do downloads "$address" on client; done
}

check_everything() {
  eventually all_services_run
  check_process_tasks
  downloads far in_task box
  reaches_outside in_task box
  downloads far guest_docker exec own
  reaches_outside guest_docker exec own
}

check_doctor() {
  eventually doctor_finds_nothing
  prints 65536 guest sysctl net.ipv4.neigh.default.gc_thresh3
  prints 212992 guest sysctl net.core.rmem_max # still the default
}

# Only the guest's own checks: the other node's time limits are too short for an emulated machine.
doctor_finds_nothing() {
  local report
  report=$(manager doctor --local --format json) || true
  jq -e '[.Findings[] | select((.Result == "warning" or .Result == "error") and .Check != "clock")] |
    if . == [] then true else error end' <<<"$report"
}

# Only a privileged container can mount, and it has the guest's disks.
run_privileged_task() {
  create_service mounter guest --no-resolve-image --stop-signal KILL --label io.meshd.privileged=true \
    busybox sh -c 'test -b /dev/vdb && mkdir /m && mount -t tmpfs chosen /m && exec sleep 1000000'
  eventually prints 'set allow-privileged in meshd.yaml' manager service ps --no-trunc mounter
  guest 'echo "allow-privileged: true" >>/etc/meshd/meshd.yaml && systemctl reload meshd'
  eventually mounter_has_mounted
  manager service rm mounter
  eventually all_services_run
}
mounter_has_mounted() { prints 'chosen /m tmpfs' in_task mounter cat /proc/mounts; }

disturb_host_network() {
  if [ "$GUEST" = debian12 ]; then
    guest 'ufw reload && systemctl restart systemd-networkd systemd-resolved'
    prints "$OUTSIDE_IP" guest resolvectl query outside.example
    prints meshd_underlay guest 'tc filter show dev "$(ip route show default | cut -d" " -f5)" ingress'
    guest 'for device in /sys/class/net/{en*,mfcv*}; do tc qdisc del dev "${device##*/}" clsact; done'
    eventually prints meshd_underlay guest 'tc filter show dev "$(ip route show default | cut -d" " -f5)" ingress'
  else
    guest 'firewall-cmd --reload && systemctl restart NetworkManager'
  fi
  check_everything
  [ "$GUEST" = debian13 ] || return 0
  guest 'firewall-cmd --permanent --zone=meshd --set-target=default && firewall-cmd --reload'
  eventually prints firewalld manager doctor --local
  guest 'firewall-cmd --permanent --zone=meshd --set-target=ACCEPT && firewall-cmd --reload'
}

take_docker_socket() {
  guest meshd-docker-socket enable
  prints Leader guest docker node ls
  guest docker run -d --name panel --restart always --stop-timeout 1 -v /var/run/docker.sock:/var/run/docker.sock \
    -v /usr:/usr:ro -v /lib:/lib:ro -v /lib64:/lib64:ro busybox /bin/sleep 1000000
  check_docker_socket
}

check_docker_socket() {
  eventually prints Leader guest docker node ls
  eventually prints '"Leader":true' guest docker exec panel curl -s --unix-socket /var/run/docker.sock http://docker/nodes
}

upgrade_package() {
  local before
  before=$(manager ps -q | sort)
  # A second training run would show nothing new.
  skip_make_caches
  guest DEBIAN_FRONTEND=noninteractive apt-get install -y --reinstall /mnt/meshd.deb
  check_docker_socket
  check_everything
  [ "$(manager ps -q | sort)" = "$before" ] || die "the upgrade replaced tasks: $(manager ps)"
  guest test ! -e /var/tmp/stopped
}

reboot_guest() {
  shut_down
  boot_guest "$1"
}

check_after_reboot() {
  prints outside guest cat /var/tmp/stopped
  prints 'all tasks have stopped' guest journalctl -b -1 -t meshd-tasks
  check_everything
  check_docker_socket
  prints "stopped by the node's shutdown" manager service ps --no-trunc stopper
  check_no_restarts
}

check_no_restarts() {
  prints NRestarts=0 guest systemctl show meshd -p NRestarts
  guest test ! -s /var/cache/meshd/crash.log
}

cut_power_and_boot_without_address() {
  cut_power
  dhcp off
  power_on Westmere
  eventually prints "waiting for address $GUEST_IP" guest systemctl show meshd -p StatusText
  eventually guest systemctl is-active docker
  guest '! journalctl -b -u docker | grep -i "unable to .* plugin"'
  dhcp on
  eventually prints 'no longer waiting' guest journalctl -b -u meshd
  check_no_restarts
}

purge_package() {
  guest DEBIAN_FRONTEND=noninteractive apt-get purge -y meshd
  guest 'test -S /run/docker.sock && test ! -L /run/docker.sock && docker inspect own >/dev/null'
  eventually nothing_is_left # the process that holds the tasks' socket ends within a minute
  guest timeout 20 docker rm -f own panel
}

nothing_is_left() {
  local left
  left=$(guest 'docker ps -aq --filter label=io.meshd.task; docker network ls -q --filter driver=meshd
    ip -o link | grep -E "^[0-9]+: (mesh_|mv|mfc)"; nft list ruleset | grep -iE "table .* meshd|MESHD-"
    pgrep -a "^meshd|busybox" | grep -vE "1000000|defunct"; ls -d /var/lib/meshd /run/meshd /var/cache/meshd /etc/meshd 2>&-; true')
  [ -z "$left" ] || { echo "the purge has left: $left"; return 1; }
}
