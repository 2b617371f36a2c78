# shellcheck shell=bash disable=SC2016,SC2034,SC2153 # variables are shared with guest.sh and lib.sh
# Sourced by test-cluster/guests: types the README's commands as they stand there. The guest is its n1; n2 and n3 are
# nodes in namespaces. There is no registry, so each Engine gets the images nginx and redis beforehand.

PREVIOUS_RELEASE=$(release_commit previous)

readme_scenario() {
  step prepare_readme
  step boot_guest Westmere
  step prepare_guest
  step type_install_command
  step open_firewall
  step type_cluster_commands
  step check_readme_services
  step check_client_address
}

upgrade_scenario() {
  step prepare_readme
  step boot_guest EPYC-Milan
  step prepare_guest
  step install_previous_release
  step open_firewall
  step type_cluster_commands
  step check_readme_services
  step open_connections n1
  step upgrade_guest
  # Not earlier: the emulated restart can take a minute by these nodes' clocks, and they reset connections to a node
  # that has been dead for 30 s. UpgradeTest has that case at real speed.
  step open_connections n2 n3
  step upgrade_workers
  step check_open_connections
  step deploy_with_secret
  step check_readme_services
  step check_client_address
  step reboot_guest EPYC-Milan
  step check_kept_container
  step check_readme_services
}

# --- helpers -------------------------------------------------------------------------------------

readme_blocks() { doc_blocks "$TC/../README.md" "Install it" "$1"; }

# The same from the README of the version that creates the cluster, which may lack today's commands.
cluster_blocks() {
  [ "$SCENARIO" = upgrade ] || { readme_blocks "$1"; return; }
  git -C "$TC" show "$PREVIOUS_RELEASE:README.md" | doc_blocks - "Install it" "$1"
}

# Prints the package of the previous release, which is built once from the history, without the linter.
previous_package() {
  local source=$CACHE/package-$PREVIOUS_RELEASE
  if [ ! -e "$source/meshd.deb" ]; then
    {
      rm -rf "$source" &&
        git clone -q --no-checkout "$TC/.." "$source" &&
        (
          cd "$source" && git checkout -q "$PREVIOUS_RELEASE" &&
            ./mvnw -B -q package -Dmaven.test.skip=true -Dunchecked -Dsbom.phase=prepare-package -pl daemon/package -am &&
            cp "$(daemon/package/assemble | grep '\.deb$')" meshd.deb
        )
    } >&2 || return 1
  fi
  echo "$source/meshd.deb"
}

# The README's images, made of this machine's programs. Like the official one, nginx logs requests to its output.
make_images() {
  local config='events {} http { access_log /dev/stdout; server { listen 80; return 200 nginx; } }'
  cp "$("$TC/lib/docker-image" --cmd "mkdir -p /var/lib/nginx; echo '$config' >/nginx.conf; \
    exec nginx -e stderr -c /nginx.conf -g 'daemon off;'" nginx nginx)" "$RUN/files/nginx.tar"
  cp "$("$TC/lib/docker-image" --cmd 'exec redis-server --dir /run' redis redis-server)" "$RUN/files/redis.tar"
}

running_tasks() {
  local services
  mapfile -t services < <(manager service ls -q)
  manager service ps --filter desired-state=running --format '{{.ID}} {{.Name}} {{.Node}}' "${services[@]}" | sort
}

services_have_replicas() {
  prints 'shop_cache 1/1 shop_web 2/2 web 2/2' sh -c 'echo "$0" | sort | xargs' \
    "$(manager service ls --format '{{.Name}} {{.Replicas}}')"
}

# --- steps ---------------------------------------------------------------------------------------

prepare_readme() {
  local release=daemon/package/target/release node
  DISK=$("$TC/lib/guest-disk" "$GUEST")
  "$TC/up" --nodes 3 --bare --docker
  "$TC/stop" --power n1 # the guest takes its address
  GUEST_IP=$(ip_of n1)
  cp --reflink=auto --sparse=always "$DISK/disk.img" "$RUN/disk.img"

  mkdir -p "$RUN/files/$release"
  (cd "$TC/.." && exec 9>"$TC/target/release.lock" && flock 9 &&
    eval "$(readme_blocks sh | head -n 1)" && cp "$release"/* "$RUN/files/$release")
  cluster_blocks yaml >"$RUN/files/compose.yaml"
  make_images
  CACHES=
  if [ "$SCENARIO" = upgrade ]; then cp "$(previous_package)" "$RUN/files/previous.deb"; fi
  # The README needs a newer Compose than Debian 12 has.
  if [ "$GUEST" = debian12 ]; then cp "$("$TC/lib/conda-unpack" docker-compose)/bin/docker-compose" "$RUN/files"; fi
  if wants_host_caches; then CACHES=$(host_caches "$TC/../daemon/package/target/dist/tree"); fi
  make_files_disk

  start_outside
  for node in n2 n3; do
    on $node docker load --input "$RUN/files/nginx.tar"
    on $node docker load --input "$RUN/files/redis.tar"
    if [ "$SCENARIO" = upgrade ]; then "$TC/lib/released" previous $node; else "$TC/start" $node; fi
  done
}

prepare_guest() {
  guest 'mount -r /dev/vdb /mnt && docker load --input /mnt/nginx.tar && docker load --input /mnt/redis.tar'
  [ "$GUEST" != debian12 ] || guest install /mnt/docker-compose /usr/local/bin
  # Docker does not work while networkd manages every Ethernet device.
  [ "$GUEST" != debian12 ] || guest 'sed -i s/Type=ether/Name=en*/ /etc/systemd/network/80-wired.network && networkctl reload'
}

type_install_command() {
  if [ -n "$CACHES" ]; then
    skip_make_caches
    guest 'mkdir -p /var/cache/meshd && cp -a /mnt/caches/. /var/cache/meshd'
  fi
  guest "cd /mnt && $(readme_blocks sh | grep '^apt ')"
  guest systemctl is-active meshd
}

install_previous_release() {
  skip_make_caches
  guest apt install /mnt/previous.deb
  runs_previous_release
}
runs_previous_release() { prints ".$PREVIOUS_RELEASE" manager version; } # a version ends with its commit
runs_current_release() { manager version && ! runs_previous_release; }

type_cluster_commands() {
  local line lines command token
  mapfile -t lines < <(cluster_blocks 'sh|' | grep -E '^[a-z0-9]+# ')
  for line in "${lines[@]}"; do
    echo "$line"
    command=${line#*# }
    case $line in
      n1#*) guest "cd /mnt && $command" | tee -a "$RUN/typed" ;;
      *)
        token=$(grep -om 1 'SWMTKN-[-0-9a-z]*' "$RUN/typed")
        # While the guest is busy, TLS handshakes with it time out, and a stack's tasks start later.
        eventually on "${line%%#*}" sh -c "${command/SWMTKN-1-…/$token}"
        ;;
    esac
  done
}

check_readme_services() {
  local node
  eventually services_have_replicas
  prints ' guest' running_tasks
  for node in n1 n2 n3; do
    eventually prints 'Directory listing' on client curl -s -m 120 "http://$(ip_of $node):8080/"
    eventually prints nginx on client curl -s -m 120 "http://$(ip_of $node):8081/"
  done
}

check_client_address() {
  local node
  for node in n1 n2 n3; do eventually logs_client_address $node; done
}
logs_client_address() { # NODE
  on client curl -fs -m 120 "http://$(ip_of "$1"):8081/through-$1" &&
    manager service logs --raw shop_web | grep "^$CLIENT_IP .*/through-$1 "
}

# open_connections NODE...: two through each node, because the service has two tasks.
open_connections() {
  local name
  for name in "${@/%/.1}" "${@/%/.2}"; do
    hold_request "${name%.*}" >"$RUN/connection.$name" 2>&1 3>&- &
    eventually grep -x connected "$RUN/connection.$name"
  done
  check_readme_services # a node that serves later connections has accepted these
}
# hold_request NODE: begins a request, and completes it after the upgrade. Unlike nginx, Python's server has no timeout.
hold_request() {
  on client bash -ec '
    exec 5<>"/dev/tcp/$0/8080"
    printf "GET / HTTP/1.0\r\n" >&5
    echo connected
    until [ -e "$1" ]; do sleep 1; done
    if read -t 0 -u 5; then echo "the connection ended during the upgrade"; exit 1; fi
    printf "\r\n" >&5
    cat <&5' "$(ip_of "$1")" "$RUN/upgraded"
}

check_open_connections() {
  local output
  touch "$RUN/upgraded"
  for output in "$RUN"/connection.*; do PATIENCE=300 eventually prints '</html>' cat "$output"; done
}

upgrade_guest() {
  TASKS_BEFORE=$(running_tasks)
  type_install_command
  eventually runs_current_release
  check_readme_services # with two nodes of the previous release
}

upgrade_workers() {
  local before=$TASKS_BEFORE node
  for node in n2 n3; do
    "$TC/stop" --replaced $node
    "$TC/start" $node
  done
  eventually services_have_replicas
  [ "$(running_tasks)" = "$before" ] || die "the upgrade replaced tasks:"$'\n'"$before"$'\nbecame\n'"$(running_tasks)"
}

# The project's first deploy after the upgrade gives Redis a secret, whose source is on no disk.
deploy_with_secret() {
  local before after
  SECRET=secret-$RANDOM-$RANDOM
  guest 'cat >/root/secret.yaml' <<'END'
services: {cache: {secrets: [password]}}
secrets: {password: {environment: PASSWORD}}
END
  before=$(running_tasks | grep shop_cache)
  guest "cd /mnt && PASSWORD=$SECRET meshctl stack deploy --compose -c compose.yaml -c /root/secret.yaml shop"
  after=$(running_tasks | grep shop_cache)
  [[ $after != "$before" && ${after#* } = "${before#* }" ]] || die "expected a new task on the same node: $before became $after"
  CACHE_CONTAINER=$(guest docker ps -q --filter name=shop_cache)
  guest "docker exec $CACHE_CONTAINER sh -c 'hostname -i >/before-reboot'"
}

# Redis runs in the same container, with its file, its address and its secret.
check_kept_container() {
  eventually services_have_replicas
  prints "$CACHE_CONTAINER" guest docker ps -q --filter name=shop_cache
  prints "$SECRET" guest docker exec "$CACHE_CONTAINER" cat /run/secrets/password
  guest "docker exec $CACHE_CONTAINER sh -c 'hostname -i | cmp - /before-reboot'"
  prints 'exit 1' guest "grep -rlF $SECRET /var/lib/meshd /var/lib/docker/containers; echo exit \$?"
}
