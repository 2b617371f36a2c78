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
