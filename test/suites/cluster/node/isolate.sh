#!/bin/bash
# Runs init.sh in new namespaces, in cgroups of its own, and removes the cgroups when it exits.
# $STATE is the node's directory.
set -eu
# shellcheck source=test/suites/cluster/node/cgroups.sh
. "$(dirname "$0")/cgroups.sh"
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

create_v1_groups() {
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
}

# A v2 cgroup with processes cannot pass controllers on. So the node's cgroup lies below the root instead of the caller's own,
# and its processes move into the child "init" once the cgroup namespace has its root.
create_v2_group() {
  group=/sys/fs/cgroup/$(basename "$STATE")
  for controller in $CONTROLLERS; do echo "+$controller" >/sys/fs/cgroup/cgroup.subtree_control; done
  mkdir "$group"
  groups+=("$group")
  mkdir "$group/init"
  echo 400 >"$group/cpu.weight"
  # shellcheck disable=SC2016 # the inner shell expands them
  leave_root=(bash -ec 'echo $$ >"$0/init/cgroup.procs"
    for controller in $(<"$0/cgroup.controllers"); do echo "+$controller" >"$0/cgroup.subtree_control"; done
    exec "$@"' "$group")
}

leave_root=()
if [ "$CGROUP_VERSION" = 2 ]; then create_v2_group; else create_v1_groups; fi

(
  for group in "${groups[@]}"; do echo $BASHPID >"$group/cgroup.procs"; done
  echo $BASHPID >"$STATE/unshare.pid"
  exec unshare --cgroup "${leave_root[@]}" unshare --net --mount --pid --uts --ipc --fork --kill-child --mount-proc --propagation private \
    bash "$(dirname "$0")/init.sh"
)
