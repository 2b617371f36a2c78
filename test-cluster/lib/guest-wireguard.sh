# shellcheck shell=bash disable=SC2034 # form_cluster uses the VTEPs
# Sourced by test-cluster/guests: the guest uses the eBPF fast path over the kernel's WireGuard. The other node has
# wireguard-go, because this machine's kernel may lack the module, and so it forwards in userspace.

wireguard_scenario() {
  GUEST_VTEP=192.168.77.3 N1_VTEP=192.168.77.1
  step prepare
  step boot_guest EPYC-Milan
  step install_package
  step open_firewall
  step start_tunnel
  step form_cluster --flow-cache kernel
  step publish_page
  step check_load_with_fast_path
  step run_file_servers
  step check_downloads_in_kernel
  step create_tunnel_again
  step check_downloads_in_kernel
  step check_doctor
}

start_tunnel() {
  local guest_key n1_key
  guest_key=$(wg genkey) n1_key=$(wg genkey)
  # shellcheck source=../benchmarks/peers.sh
  . "$TC/benchmarks/peers.sh"
  PEERS=wireguard need_peers
  on n1 "$CURRENT/wireguard-go" wg0
  echo "$n1_key" >"$RUN/n1/wireguard.key"
  on n1 wg set wg0 listen-port 51820 private-key "$RUN/n1/wireguard.key" \
    peer "$(wg pubkey <<<"$guest_key")" endpoint "$GUEST_IP:51820" allowed-ips "$GUEST_VTEP/32"
  on n1 sh -c "ip address add $N1_VTEP/24 dev wg0 && ip link set wg0 up"
  guest 'umask 077; cat >/etc/wireguard/wg0.conf' <<END
[Interface]
Address = $GUEST_VTEP/24
ListenPort = 51820
PrivateKey = $guest_key
PreUp = ip route replace unreachable 192.168.77.0/24 metric 9999
[Peer]
PublicKey = $(wg pubkey <<<"$n1_key")
Endpoint = $(ip_of n1):51820
AllowedIPs = $N1_VTEP/32
END
  guest "firewall-cmd --add-port=51820/udp &&
    firewall-cmd --add-rich-rule='rule family=ipv4 source address=$N1_VTEP service name=meshd accept' &&
    systemctl start wg-quick@wg0"
  eventually on n1 ping -c 1 -W 10 "$GUEST_VTEP"
}

run_file_servers() {
  create_service near guest --runtime process --network plain sh -c "$SERVER"
  create_service far n1 --runtime process --network plain sh -c "$SERVER"
  eventually all_services_run
}

switched_bytes() { guest 'cat /sys/class/net/mfct*/statistics/?x_bytes' | awk '{sum += $1} END {printf "%.0f", sum}'; }

# Of two files of 1.3 MB, only DNS and the setup of the connections may pass meshd.
downloads_bypass_meshd() {
  local before
  before=$(switched_bytes)
  downloads far in_task near
  downloads near in_other_task far
  (($(switched_bytes) - before < 100000)) || { echo "meshd has forwarded the downloads"; return 1; }
}

check_downloads_in_kernel() {
  eventually underlay_has_filter
  eventually downloads_bypass_meshd
}

create_tunnel_again() { guest systemctl restart wg-quick@wg0; }
