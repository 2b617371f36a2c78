# shellcheck shell=bash
# Sourced by the scripts that make packages. The comment at the head of a script is its help.
case ${1:-} in
  -h | --help) awk 'NR > 1 { if (!/^#/) exit; sub("^# ?", ""); print }' "$0"; exit ;;
esac

die() { printf '%s: %s\n' "$(basename "$0")" "$*" >&2; exit 1; }

# Checks for the programs that the archives need, apart from coreutils and the JDK.
need_tools() {
  local program missing=
  for program in awk find flock grep gzip sed tar xargs; do command -v "$program" >/dev/null || missing+=" $program"; done
  [ -z "$missing" ] || die "these programs are missing:$missing. Install them with your distribution's package manager"
}

# Exports JAVA_HOME for a JDK 25.
find_jdk() {
  local javac directory
  javac=$(readlink -f "$(command -v javac)" 2>/dev/null) || true
  for directory in "${JAVA_HOME:-}" "${javac%/bin/javac}" /usr/lib/jvm/* /opt/*jdk* /opt/java/*; do
    if [ -x "$directory/bin/jlink" ] && grep -qsE '^JAVA_VERSION="25[."]' "$directory/release"; then
      export JAVA_HOME=$directory
      return
    fi
  done
  die "no JDK 25 found: install one (for example Temurin 25) and set JAVA_HOME to its directory"
}

# installed_size TREE: in KiB as Debian's policy has it (5.6.20), where a directory counts the same on every file system.
installed_size() {
  find "$1" -path "$1/DEBIAN" -prune -o -printf '%y %s\n' |
    awk '{ size += $1 == "f" ? int(($2 + 1023) / 1024) : 1 } END { print size }'
}

# seal_tree TREE: writes the checksums, and gives the files reproducible modes and the time SOURCE_DATE_EPOCH.
seal_tree() {
  (cd "$1" && find . -type f ! -path './DEBIAN/*' -printf '%P\n' | sort | xargs -d '\n' md5sum >DEBIAN/md5sums)
  chmod -R u=rwX,go=rX "$1"
  find "$1" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
}

# build_deb TREE FILE: zstd takes a fifteenth of xz's CPU time for 4 % more bytes; Debian 12 and Ubuntu 22.04 read it.
build_deb() { dpkg-deb --root-owner-group -Zzstd -z6 --build "$1" "$2" >/dev/null; }

# build_tar FILE TAR-ARGUMENT...: creates FILE.gz.
build_tar() {
  tar --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --format=gnu -cf "$@"
  gzip -n -f -3 "$1"
}
