#!/bin/bash
# Runs init.sh in new namespaces, in cgroups (v1) below the caller's own, and removes the cgroups when it exits.
# $STATE is the node's directory.
set -eu
export CONTROLLERS="cpu cpuacct cpuset memory devices freezer blkio pids systemd"
groups=()

remove_groups() {
  for group in "${groups[@]}"; do
    # The kernel releases a cgroup shortly after its last process has exited.
    for _ in {1..50}; do
      find "$group" -depth -type d -exec rmdir {} + && continue 2
      sleep 0.2
    done
    exit 1
  done
}
trap remove_groups EXIT

for controller in $CONTROLLERS; do
  own=/sys/fs/cgroup/$controller$(awk -F: -v c="$controller" '$2 == c || $2 == "name=" c {print $3}' /proc/self/cgroup)
  group=${own%/}/$(basename "$STATE")
  mkdir "$group"
  groups+=("$group")
  case $controller in
    cpuset) for file in cpuset.cpus cpuset.mems; do cat "$own/$file" >"$group/$file"; done ;;
    cpu) echo 4096 >"$group/cpu.shares" ;; # by default the whole node has the weight of one thread
  esac
done

(
  for group in "${groups[@]}"; do echo $BASHPID >"$group/cgroup.procs"; done
  echo $BASHPID >"$STATE/unshare.pid"
  exec unshare --net --mount --pid --uts --ipc --cgroup --fork --kill-child --mount-proc --propagation private \
    bash "$(dirname "$0")/init.sh"
)
