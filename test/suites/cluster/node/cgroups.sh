# shellcheck shell=bash
# Sets the host's cgroup version, and the controllers that a node needs.
if [ "$(stat --file-system --format %T /sys/fs/cgroup)" = cgroup2fs ]; then
  export CGROUP_VERSION=2 CONTROLLERS="cpu cpuset memory pids"
else
  export CGROUP_VERSION=1 CONTROLLERS="cpu cpuacct cpuset memory devices freezer blkio pids systemd"
fi
