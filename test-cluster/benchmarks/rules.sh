# shellcheck shell=bash
# Sourced by the benchmarks, for RULES=N: turns N policy rules on and off for the service whose task is measured.

# rules on|off SERVICE ADDRESS CLIENT...: returns when the change holds for ADDRESS. CLIENT is a command
# that runs its arguments in an attached namespace. Three rules admit it; the others are for unused ports.
rules() {
  local list="endpoint/*:5201,endpoint/*:5201/udp,endpoint/*:icmp" i status wanted
  if [ "$1" = on ]; then
    for ((i = 3; i < RULES; i++)); do list+=",*:$((10000 + 2 * i))"; done
    meshctl n1 service update -d --label-add "io.meshd.allow-from=$list" "$2" >/dev/null
    wanted=28 # curl times out
  else
    meshctl n1 service update -d --label-rm io.meshd.allow-from "$2" >/dev/null
    wanted=7 # the port is closed
  fi
  for ((i = 0; i < 60; i++)); do
    status=0
    "${@:4}" curl -s --noproxy '*' --connect-timeout 1 "http://$3:9/" || status=$?
    [ "$status" != "$wanted" ] || return 0
    sleep 0.5
  done
  die "the rules of $2 were not turned $1"
}

# rules_ratio NAME WITH WITHOUT: compares two files that have a figure for each round.
rules_ratio() {
  paste -d' ' "$2" "$3" | awk '{print $1 / $2, $1, $2}' | sort -g | awk -v f="$1" -v n="$RULES" '
    {r[NR] = $1; with += $2; without += $3}
    END {
      m = NR % 2 ? r[(NR + 1) / 2] : (r[NR / 2] + r[NR / 2 + 1]) / 2
      printf "%s: %.3f with %d rules, %.3f without; ratio median %.3f, quartiles %.3f to %.3f\n",
        f, with / NR, n, without / NR, m, r[int((NR + 3) / 4)], r[int((3 * NR + 3) / 4)]
      printf "ratio rules %s %.3f\n", f, m }'
}

# rules_order ROUND: the order of the two turns changes, so that a drift of the machine falls on both.
rules_order() { if (($1 % 2)); then echo off on; else echo on off; fi; }
