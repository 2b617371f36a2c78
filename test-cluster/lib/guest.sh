# shellcheck shell=bash
# Sourced by test-cluster/guests: runs one QEMU guest on the underlay of a test cluster.
#
# The guest has GUEST_IP. The cluster's client is its DHCP server, DNS server and Internet: it serves the name
# outside.example and a web page there. QEMU and SSH run inside the cluster's nodes, so test-cluster/down ends them.
#
# With -icount the guest's clock counts instructions, so its timeouts hold however slow the emulation is. The clock
# falls behind the other nodes', so the guest is the manager: it issues the certificates and judges the heartbeats.

GUEST_IP=10.99.0.3
GUEST_MAC=52:54:00:00:00:03
GUEST_LINK_LOCAL=fe80::5054:ff:fe00:3%eth0
# The path of a Unix socket is limited to 107 bytes, so the sockets are in the client's private /run.
SSH_CONTROL=/run/guest-ssh.sock
GUEST_API=/run/guest-meshd.sock

on() { "$TC/exec" "$@"; }

# guest COMMAND...: runs a shell command in the guest, as root.
guest() {
  on client ssh -F none -i "$DISK/key" -o IdentitiesOnly=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
    -o LogLevel=error -o BatchMode=yes -o ConnectTimeout=120 -o ServerAliveInterval=60 \
    -o ControlMaster=auto -o ControlPath=$SSH_CONTROL -o ControlPersist=yes "root@$GUEST_LINK_LOCAL" "$@"
}

# manager ARG...: meshctl against the guest's meshd. It runs outside the guest, where it is much faster.
manager() { on client meshctl -H "unix://$GUEST_API" "$@"; }

# eventually COMMAND...: repeats it until it succeeds. Fails with its last output after PATIENCE seconds.
eventually() {
  local end=$((SECONDS + ${PATIENCE:-900})) output
  until output=$("$@" 2>&1); do
    [ $SECONDS -lt "$end" ] || die "timed out: $*"$'\n'"$output"
    sleep 3
  done
}

start_outside() {
  mkdir -p "$RUN/outside"
  echo outside >"$RUN/outside/index.html"
  : >"$RUN/dhcp-hosts"
  on underlay ip tuntap add guest mode tap
  on underlay ip link set guest master br0 up
  start_program client httpd busybox httpd -f -p "$OUTSIDE_IP:80" -h "$RUN/outside"
  start_program client dnsmasq dnsmasq --keep-in-foreground -C /dev/null --no-resolv --no-hosts --pid-file --user=root \
    --log-facility=- --leasefile-ro --dhcp-authoritative --dhcp-range=10.99.0.0,static,255.255.255.0,12h \
    "--dhcp-hostsfile=$RUN/dhcp-hosts" "--dhcp-option=6,$OUTSIDE_IP" "--host-record=outside.example,$OUTSIDE_IP" '--local=/#/'
}

# dhcp on|off: whether the guest gets its address.
dhcp() {
  echo "$GUEST_MAC,$([ "$1" = on ] && echo "$GUEST_IP" || echo ignore)" >"$RUN/dhcp-hosts"
  eventually grep -q 'dnsmasq-dhcp.* read ' "$RUN/client/dnsmasq.log" # SIGHUP would stop it before that
  kill -HUP "$(host_pid client dnsmasq)"
}

# power_on CPU: boots $RUN/disk.img, with $RUN/files.img as its second disk, and returns when SSH responds.
power_on() {
  local qemu=(qemu-system-x86_64 -m 3G) console=ttyS0
  [ "$GUEST" != arm64 ] || qemu=(qemu-system-aarch64 -M virt -m 1G) console=ttyAMA0
  start_program underlay qemu "${qemu[@]}" -accel tcg -cpu "$1" -icount shift=0 -nodefaults -display none -no-reboot \
    -kernel "$DISK/vmlinuz" -initrd "$DISK/initrd.img" \
    -append "root=/dev/vda ro console=$console mitigations=off loglevel=4 cryptomgr.notests" \
    -drive "file=$RUN/disk.img,format=raw,if=virtio,cache=unsafe" -drive "file=$RUN/files.img,format=raw,if=virtio,readonly=on" \
    -device virtio-rng-pci -netdev tap,id=net,ifname=guest,script=no,downscript=no,vhost=off \
    -device "virtio-net-pci,netdev=net,mac=$GUEST_MAC,romfile=" \
    -chardev "file,id=console,path=$LOGS/console.log,append=on" -serial chardev:console
  eventually ssh_responds
  on client rm -f $GUEST_API
  guest -O forward -L "$GUEST_API:$SOCKET"
}

ssh_responds() {
  powered || die "QEMU has exited: $(tail -n 3 "$RUN/underlay/qemu.log")"
  guest true </dev/null >/dev/null 2>&1 # the master connection would keep a pipe open
}

powered() { host_pid underlay qemu >/dev/null; }
is_off() { ! powered; }
close_ssh() { guest -O exit 2>/dev/null || true; }

# shut_down: reboots the guest up to the point at which the firmware would start again.
shut_down() {
  guest systemctl --no-block reboot || true # the connection may close first
  eventually is_off
  close_ssh
}

cut_power() {
  end_program underlay qemu KILL
  close_ssh
}

# Creates the second disk from $RUN/files, with AOT caches if CACHES is set.
make_files_disk() {
  [ -z "$CACHES" ] || cp -a "$CACHES/meshd" "$RUN/files/caches"
  mke2fs -q -t ext4 -O ^has_journal -d "$RUN/files" "$RUN/files.img" 500M
}

# host_caches TREE: runs the make-caches of an unpacked package on this machine, and prints the directory that
# stood for /var/cache. The result is kept until the package changes.
host_caches() {
  local cache=$1/../caches
  if ! cmp -s "$1/../key" "$cache/key"; then
    rm -rf "$cache"
    mkdir "$cache"
    # shellcheck disable=SC2016
    unshare --mount --propagation private sh -ec '
      mount -t overlay overlay -o "lowerdir=$0/usr/lib:/usr/lib" /usr/lib
      mount --bind "$1" /var/cache
      mount -t tmpfs tmpfs /var/lib
      /usr/lib/meshd/make-caches' "$1" "$cache" >&2 || return 1
    cp "$1/../key" "$cache/key"
  fi
  echo "$cache"
}
