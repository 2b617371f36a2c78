# shellcheck shell=bash
# Keeps the JIT compilers out of the figures. For the benchmarks, after lib.sh.

# threads FILE PATTERN: prints the matching lines of that file of /proc for all threads of the cluster's daemons.
threads() {
  local node pid
  for node in $(nodes); do
    ! pid=$(meshd_host_pid "$node") || grep -s "$2" /proc/"$pid"/task/*/"$1" || [ $? = 2 ] # a thread may exit meanwhile
  done
}

compiler_ms() { threads stat CompilerThre | awk '{sub(/.*\) /, ""); ticks += $12 + $13} END {print ticks * 10}'; }

# warm_up COMMAND...: runs it with T=1 until the compilers of all daemons together take at most 5 % of a CPU, or for
# WARM_UP seconds (default 30). Does nothing in a cluster without meshd.
warm_up() {
  local before began end=$((SECONDS + ${WARM_UP:-30}))
  meshd_host_pid n1 >/dev/null || return 0
  while ((SECONDS < end)); do
    before=$(compiler_ms) began=${EPOCHREALTIME/./}
    T=1 "$@" >/dev/null
    (($(compiler_ms) - before > (${EPOCHREALTIME/./} - began) / 20000)) || return 0
  done
  say "$MESHD_CLUSTER is still compiling after ${WARM_UP:-30} s of: $*"
}
