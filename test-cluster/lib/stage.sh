# shellcheck shell=bash
# Sourced by test-cluster/verify: runs a stage with its output in a file. Prints each test that fails when it fails,
# and the progress every half minute. An idle stage runs beside the others.

report() { printf '%4d:%02d  %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*"; }

maven_step() { sed -n 's/^\[INFO\] --- \([^:]*\):.* @ \(.*\) ---$/\1 in \2/p' "$log" | tail -n 1; }

# Reads the lines that the class TestEvents writes, up to the line "end". Fails if a class did not finish.
follow() {
  local kind name message passed=0 failed=0 classes=0 due=30 counts=
  local -A running=()
  SECONDS=0
  while read -r kind name message; do
    case $kind in
      began) running[$name]=1 ;;
      ended) unset 'running[$name]'; classes=$((classes + 1)) ;;
      passed) passed=$((passed + 1)) ;;
      failed) failed=$((failed + 1)); report "FAILED $name: $message" ;;
      end) break ;;
      interrupted) return 0 ;;
    esac
    [ "$kind" = tick ] || counts="classes: $classes done; tests: $passed ok, $failed failing; "
    if [ $SECONDS -ge $due ]; then
      name=${!running[*]}
      report "${counts}running ${name:-$(maven_step)}"
      due=$((SECONDS + 30))
    fi
  done
  for name in "${!running[@]}"; do report "FAILED $name: its JVM exited before the class had finished"; done
  [ ${#running[@]} = 0 ] && report "${counts}finished"
}

# Copies a growing file's whole lines, and "tick" each second, until this script ends.
with_ticks() {
  local part line=
  while kill -0 $$ 2>/dev/null; do
    while IFS= read -r part; do
      printf '%s\n' "$line$part"
      case $line$part in end | interrupted) return 0 ;; esac
      line=
    done
    line+=$part
    echo tick
    sleep 1
  done
}

# interrupt EXIT-CODE: Maven passes the signal on to its tests, which take their clusters down.
interrupt() {
  echo interrupted >>"$events"
  kill "$command" 2>/dev/null || true
  stop_idle
  wait
  say "verify: interrupted"
  exit "$1"
}

# Maven repeats its errors, and follows them with advice on its own flags.
errors() {
  { grep -E '^\[ERROR\] +[^[:space:]]|^\[WARNING\] .*\.java' "$log" || tail -n 15 "$log"; } |
    awk '/To see the full stack trace/ { lines = 15 } !seen[$0]++ && lines++ < 15 { print "    " substr($0, 1, 300) }'
}

# stage NAME TITLE COMMAND...: fails if the command does.
stage() {
  local log=test-cluster/target/logs/$1.log events=test-cluster/target/logs/$1.events follower command status=0
  printf '\n%s (log: %s)\n' "$2" "$log"
  mkdir -p "${log%/*}"
  : >"$events"
  with_ticks <"$events" | follow &
  follower=$!
  # In the background, or the traps would wait for its end. The shell then makes it ignore two signals.
  MESHD_TEST_EVENTS=$PWD/$events env --default-signal=INT,QUIT "${@:3}" >"$log" 2>&1 &
  command=$!
  trap 'interrupt 130' INT
  trap 'interrupt 143' TERM
  wait $command || status=$?
  trap - INT TERM
  echo end >>"$events"
  wait $follower || status=1
  [ $status = 0 ] || { echo "This stage has failed. From its log:"; errors; }
  return $status
}

declare -A idle_stages=()

# start_idle NAME COMMAND...: starts it in the background, with only the CPU time that nothing else wants. It gets a
# session of its own, because the scheduler shares the CPU among sessions first (autogroups in sched(7)).
start_idle() {
  mkdir -p test-cluster/target/logs
  # shellcheck disable=SC2016
  setsid chrt --idle 0 sh -c '
    { echo 19 >/proc/self/autogroup; } 2>/dev/null
    "$@" >"$0" 2>&1 || { echo "FAILED in the background: see $0"; exit 1; }' "test-cluster/target/logs/$1.log" "${@:2}" &
  idle_stages[$1]=$!
}

# finish_idle NAME TITLE: waits for it, and fails if its command did.
finish_idle() {
  local log=test-cluster/target/logs/$1.log status=0
  printf '\n%s (log: %s)\n' "$2" "$log"
  SECONDS=0
  # Other work on the machine must not starve it now.
  ! is_running "${idle_stages[$1]}" || { echo 0 >"/proc/${idle_stages[$1]}/autogroup"; } 2>/dev/null || true
  wait "${idle_stages[$1]}" || status=$?
  unset 'idle_stages[$1]'
  if [ $status = 0 ]; then report finished; else echo "This stage has failed. From its log:"; errors; fi
  return $status
}

# Asks the shell for its running jobs: the PID of one that has ended may belong to another process by now.
is_running() { jobs -pr | grep -x "$1" >/dev/null; }

stop_idle() {
  local session
  for session in "${idle_stages[@]}"; do ! is_running "$session" || kill -- "-$session" 2>/dev/null || true; done
}
