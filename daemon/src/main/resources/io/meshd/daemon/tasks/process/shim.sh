#!/bin/sh
# The only process between a task and the system: it outlives the daemon and writes down how the
# task ended. Variables of the task are all around, so this trusts no PATH. Where the shell itself can do
# something, no program is started: that takes milliseconds of processor time.
#
#   run DIR CGROUP HOSTNAME WORKDIR COMMAND...   the parent of a task, in the task's namespaces
#   exec CGROUP WORKDIR TTY UID COMMAND...       becomes a command beside a task
#
# DIR gets: run (empty: somebody has begun), pid ("PID STARTTICKS BOOTID"), exit (the code). The daemon
# wakes when a file appears: started comes after pid, ended after exit, so that these are complete then.
# CGROUP and TTY may be "-": none.

join() {
  [ "$1" = - ] || echo 0 >"$1/cgroup.procs"
}

# A task must not inherit the daemon's OOMScoreAdjust=. Without root, lowering the value can be refused.
reset_oom_score() {
  { echo 0 >/proc/self/oom_score_adj; } 2>/dev/null
}

# secrets FILE: binds each pair of lines, source and target, to be read only. A target that the node does not
# have is made, empty, for all of the node: there is no other place to bind to.
secrets() {
  [ -e "$1" ] || return 0
  while IFS= read -r _source && IFS= read -r _target; do
    if [ -d "$_source" ]; then
      /bin/mkdir -p "$_target" || return 1
    elif [ ! -e "$_target" ]; then
      /bin/mkdir -p "${_target%/*}/" && : >>"$_target" || return 1
    fi
    /bin/mount --bind "$_source" "$_target" && /bin/mount -o remount,bind,ro "$_target" || return 1
  done <"$1"
}

# become DIR WORKDIR COMMAND...: the task's first process, a child of this shell.
become() {
  _dir=$1
  cd "$2" || exit 1
  shift 2
  reset_oom_score
  read -r _boot </proc/sys/kernel/random/boot_id
  # $$ is the parent's number.
  read -r _stat </proc/self/stat
  _ticks=${_stat##*) }
  # Fields 3 to 21 of 22 go (proc(5)).
  _field=3
  while [ $_field -lt 22 ]; do
    _ticks=${_ticks#* }
    _field=$((_field + 1))
  done
  echo "${_stat%% *} ${_ticks%% *} $_boot" >"$_dir/pid" || exit 1
  : >"$_dir/started"
  exec "$@" </dev/null >>"$_dir/stdout.log" 2>>"$_dir/stderr.log"
}

case $1 in
  run)
    _dir=$2 _cgroup=$3 _hostname=$4
    shift 4
    exec 2>>"$_dir/shim.log"
    # The task may mount something over this folder, which must not hide the exit code.
    cd "$_dir" || exit 1
    # Ends this shell if another has begun.
    set -C
    : >run
    set +C
    join "$_cgroup"
    # Whoever ends a session or a terminal must not end the one who writes the exit code. Handled,
    # not ignored: ignored signals would stay ignored in the task.
    trap : HUP INT QUIT TERM USR1 USR2
    (
      # In a user namespace that file is another root's.
      { echo "$_hostname" >/proc/sys/kernel/hostname; } 2>/dev/null || /bin/hostname "$_hostname" || exit 1
      secrets bindings || exit 1
      become "$_dir" "$@"
    )
    echo $? >exit
    : >ended
    ;;
  exec)
    _workdir=$3 _tty=$4 _uid=$5
    join "$2"
    reset_oom_score
    shift 5
    # The leader of a session takes the first terminal that it opens as its own.
    [ "$_tty" = - ] || exec <>"$_tty" >&0 2>&0
    # Only its owner can open a pipe or a terminal by name, as /dev/stderr. A user namespace without the
    # terminal's group cannot change the owner, which is no reason for messages (-f).
    [ "$_uid" = 0 ] || /bin/chown -f "$_uid" /proc/self/fd/0 /proc/self/fd/1 /proc/self/fd/2
    cd "$_workdir" || exit 126
    exec "$@"
    ;;
esac
