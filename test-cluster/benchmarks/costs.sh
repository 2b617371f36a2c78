# What programs on the nodes cost, and how soon services are created. For the benchmarks, after lib.sh.

# spent NODE [PROGRAM]: milliseconds of processor that the program (default meshd) has taken
spent() {
  local stat
  read -r stat <"/proc/$(host_pid "$1" "${2:-meshd}")/stat"
  stat=${stat##*) }
  # shellcheck disable=SC2086
  set -- $stat
  echo $(((${12} + ${13}) * 1000 / $(getconf CLK_TCK)))
}

# spent_by PROGRAM: the same on all nodes together
spent_by() {
  local node sum=0
  for node in $(nodes); do sum=$((sum + $(spent "$node" "$1"))); done
  echo $sum
}

# spent_in_all: the same for everything on the nodes, tasks and their start included
spent_in_all() { cat "$(cgroup_root)"/n[0-9]*/cpu.stat | awk '/^usage_usec/ {s += $2} END {printf "%d\n", s / 1000}'; }

# percent MILLISECONDS SECONDS: of one processor
percent() { awk "BEGIN {printf \"%.2f\n\", $1 / $2 / 10}"; }

# resident NODE [PROGRAM]: MiB of memory
resident() { awk '/^VmRSS:/ {print int($2 / 1024)}' "/proc/$(host_pid "$1" "${2:-meshd}")/status"; }

# resident_part KIND NODE PROGRAM...: their MiB of one kind. Anon is private, and the kernel can drop File's pages.
resident_part() {
  local program
  for program in "${@:3}"; do cat "/proc/$(host_pid "$2" "$program")/status"; done |
    awk -v line="Rss$1:" '$1 == line {sum += $2} END {print int(sum / 1024)}'
}

# managers_by_role: the managers' names, the leader first. It need not be n1 after the machine was overloaded.
managers_by_role() {
  api n1 GET /nodes | jq -r 'map(select(.ManagerStatus)) | sort_by(.ManagerStatus.Leader | not)[].Description.Hostname'
}

now() { echo "${EPOCHREALTIME/./}"; }

# since TIME: seconds since a time that `now` printed
since() { awk "BEGIN {printf \"%.1f\n\", ($(now) - $1) / 1e6}"; }

# median_and_p99: of the seconds on standard input, one a line, in milliseconds
median_and_p99() {
  sort -g | awk '{t[NR] = $1} END {printf "%.1f %.1f\n", t[int((NR + 1) / 2)] * 1000, t[int(NR * 0.99 + 0.5)] * 1000}'
}

# create_services SOCKET [CURL-OPTION...]: creates a service on n1 for each line of JSON on standard input, one
# after the other on one connection, as `docker stack deploy` does. Prints the seconds until each answer.
create_services() {
  local spec next=
  find_holder n1
  while read -r spec; do
    printf '%s\n' $next "unix-socket /proc/$REPLY/root$1" 'url http://docker/v1.41/services/create' fail-with-body \
      'header "Content-Type: application/json"' 'output /dev/null' 'write-out "%{time_total}\n"' "data \"${spec//\"/\\\"}\""
    next=next
  done | curl -sS --fail-early "${@:2}" --config -
}

# process_service NAME REPLICAS [FIELD]: the line of JSON for a service of sleeping processes, with a further field
# of its TaskTemplate
process_service() {
  printf '{"Name":"%s","Mode":{"Replicated":{"Replicas":%d}},"TaskTemplate":{"Runtime":"process",%s%s}}\n' \
    "$1" "$2" "${3:+$3,}" '"ContainerSpec":{"Command":["sleep","1000000"]}'
}

# pending_services TASKS: specs for so many tasks that fit on no node, with 2 KB of environment each.
pending_services() {
  local i env
  for ((i = 0; i < $1 / 100; i++)); do
    env=$(head -c 1320 /dev/urandom | base64 -w44 | awk '{printf "%s\"V_%02d=%s\"", (NR > 1 ? "," : ""), NR, $0}')
    process_service "s$i" 100 '"Placement":{"Constraints":["node.hostname==none"]}' | sed "s|\"Command\"|\"Env\":[$env],&|"
  done
}

# quartiles COLUMNS: of each column of the lines that come in "lower median upper".
quartiles() {
  awk -v n="$1" '
    function at(i, q,   x) {x = 1 + q * (NR - 1); return v[i, int(x)] + (x - int(x)) * (v[i, int(x + 0.999)] - v[i, int(x)])}
    {for (i = 1; i <= n; i++) v[i, NR] = $i + 0}
    END {
      for (i = 1; i <= n; i++) {
        for (a = 1; a <= NR; a++) for (b = a + 1; b <= NR; b++) if (v[i, b] < v[i, a]) {t = v[i, a]; v[i, a] = v[i, b]; v[i, b] = t}
        print at(i, 0.25), at(i, 0.5), at(i, 0.75)
      }
    }'
}
