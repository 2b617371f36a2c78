# shellcheck shell=bash
# Sourced by lib.sh: finds the programs that the scripts need, and provides missing ones without installing them.
#
# Installing a package can remove another, such as the user's Docker Engine, and starts its services. So lib/unpack
# only unpacks Debian's packages into $UNPACKED, and the script starts again in a private mount namespace, in which
# lib/with-unpacked has put their files below the machine's own. Nodes and tests inherit that namespace.
# shellcheck disable=SC2034 # the scripts use the lists

UNPACKED=$CACHE/programs

# What meshd calls, what the scripts call, and what serves the demo's pages.
BASE_PROGRAMS=(ip nft ping ps curl busybox awk find hostname mount nsenter setpriv setsid unshare)
DOCKER_PROGRAMS=(dockerd containerd runc docker iptables)
LINK_PROGRAMS=(gcc /usr/include/stdio.h) # to compile link-emulator.c
TEST_PROGRAMS=("${BASE_PROGRAMS[@]}" "${DOCKER_PROGRAMS[@]}" "${LINK_PROGRAMS[@]}"
  chromium conntrack debootstrap dig dnsmasq docker-compose
  docker-registry ethtool git haproxy hey htpasswd iperf3 jq mke2fs nginx openssl patchelf pebble prometheus promtool redis-cli
  redis-server serf shellcheck socat ssh ssh-keygen sshd strace tcpdump tshark
  /usr/bin/python3 /usr/lib/python3/dist-packages/docker '/usr/lib/*/faketime')

apt_has() { [ -n "$(apt-cache madison "$1" 2>/dev/null)" ]; }

# package_of PROGRAM|FILE: prints its Debian package.
package_of() {
  case $1 in
    awk) echo mawk ;;
    dig) echo bind9-dnsutils ;;
    dnsmasq) echo dnsmasq-base ;;
    docker) if apt_has docker-cli; then echo docker-cli; else echo docker.io; fi ;;
    dockerd | docker-proxy) echo docker.io ;;
    etcd) echo etcd-server ;;
    find) echo findutils ;;
    htpasswd) echo apache2-utils ;;
    ip) echo iproute2 ;;
    mke2fs) echo e2fsprogs ;;
    nft) echo nftables ;;
    nsenter | setpriv | setsid | unshare) echo util-linux ;;
    ovs-vswitchd) echo openvswitch-switch ;;
    ping) echo iputils-ping ;;
    promtool) if apt_has promtool; then echo promtool; else echo prometheus; fi ;;
    ps) echo procps ;;
    qemu-system-aarch64) echo qemu-system-arm ;;
    qemu-system-x86_64) echo qemu-system-x86 ;;
    redis-cli) echo redis-tools ;;
    ssh | ssh-keygen) echo openssh-client ;;
    sshd) echo openssh-server ;;
    tincd) echo tinc ;;
    wg) echo wireguard-tools ;;
    */debian-archive-keyring.gpg) echo debian-archive-keyring ;;
    */dist-packages/docker) echo python3-docker ;;
    */faketime) echo libfaketime ;;
    */include/stdio.h) echo libc6-dev ;;
    */ngx_stream_module.so) echo libnginx-mod-stream ;;
    *) echo "${1##*/}" ;;
  esac
}

has_program() { case $1 in /*) compgen -G "$1" ;; *) command -v "$1" ;; esac >/dev/null; }

can_use_apt() { [ "$EUID" = 0 ] && [ -z "${MESHD_USERNS:-}" ] && has_program apt-get; }

sees_unpacked() { [ -e /usr/share/meshd-unpacked ]; }

# need_programs PROGRAM|FILE...: may start the calling script again, so call it before anything with an effect.
need_programs() {
  local missing=() program
  for program in "$@"; do has_program "$program" || missing+=("$program"); done
  if [ ${#missing[@]} != 0 ]; then
    if ! can_use_apt || ! has_program unshare || ! has_program mount; then
      die "these programs are missing: ${missing[*]}. Install them with your distribution's package manager"
    fi
    [ "${MESHD_UNPACKED_FOR:-}" != "$$ ${missing[*]}" ] ||
      die "Debian's packages did not provide these programs: ${missing[*]}. Install them, or remove $UNPACKED and try again"
    "$TC/lib/unpack" "$UNPACKED" "${missing[@]}" || exit 1
  elif sees_unpacked || [ ! -e "$UNPACKED/usr/share/meshd-unpacked" ] || ! can_use_apt; then
    return 0
  fi
  MESHD_UNPACKED_FOR="$$ ${missing[*]}" exec "$TC/lib/with-unpacked" "$BASH" "$0" "${ARGUMENTS[@]}"
}

is_jdk() { # DIRECTORY: of version 25
  local line
  [ -x "$1/bin/javac" ] && [ -r "$1/release" ] || return 1
  while read -r line; do
    case $line in JAVA_VERSION=\"25[.\"]*) return 0 ;; esac
  done <"$1/release"
  return 1
}

# Exports JAVA_HOME for a JDK 25, so that Maven itself runs on it too. Call it before need_programs.
need_jdk() {
  local d package=openjdk-25-jdk-headless
  ! is_jdk "${JAVA_HOME:-}" || { export JAVA_HOME; return 0; }
  for d in "$(readlink -f "$(command -v javac 2>/dev/null)" 2>/dev/null | sed 's,/bin/javac$,,')" \
    /usr/lib/jvm/* /opt/*jdk* /opt/java/* /usr/local/*jdk* "${HOME:-/root}"/.sdkman/candidates/java/* "${HOME:-/root}"/.jdks/*; do
    ! is_jdk "$d" || { export JAVA_HOME=$d; return 0; }
  done
  # The only package that is installed: its installation creates Java's trust store. Debian has it since version 13.
  if can_use_apt && { apt-get update -qq >&2; apt_has "$package"; }; then
    say "installing the Debian package $package"
    DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get install -y -qq --no-remove --no-install-recommends \
      "$package" >/dev/null || die "apt-get could not install $package"
    for d in /usr/lib/jvm/*; do ! is_jdk "$d" || { export JAVA_HOME=$d; return 0; }; done
  fi
  die "no JDK 25 found: install one (for example Temurin 25) and set JAVA_HOME to its directory"
}
