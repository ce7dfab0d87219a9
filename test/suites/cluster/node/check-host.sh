#!/bin/bash
# Fails, and says why, if this host cannot run a node. It changes nothing, and does not check for programs that can be installed.
set -eu
# shellcheck source=test/suites/cluster/node/cgroups.sh
. "$(dirname "$0")/cgroups.sh"

refuse() {
  echo "this host cannot run pods: $1" >&2
  exit 1
}

[ "$(id -u)" = 0 ] || refuse "the tests must run as root"
unshare --net --mount --pid --uts --ipc --cgroup --fork true || refuse "root must be able to create namespaces"
unshare --net test -e /proc/sys/net/bridge/bridge-nf-call-iptables || refuse "the kernel module br_netfilter must be loaded: run modprobe br_netfilter"

if [ "$CGROUP_VERSION" = 1 ]; then
  for controller in $CONTROLLERS; do
    grep -qE ":(name=)?$controller:" /proc/self/cgroup || refuse "with cgroup v1, the controller $controller must have a hierarchy of its own"
    [ -w "/sys/fs/cgroup/$controller" ] || refuse "/sys/fs/cgroup/$controller must be writable"
  done
  exit
fi
[ -w /sys/fs/cgroup ] || refuse "/sys/fs/cgroup must be writable"
for controller in $CONTROLLERS; do
  grep -qw "$controller" /sys/fs/cgroup/cgroup.controllers || refuse "cgroup v2 must offer the controller $controller"
done
# Only the kernel's root cgroup, which has no type, can both hold processes and pass controllers on.
if [ -e /sys/fs/cgroup/cgroup.type ] && grep -q . /sys/fs/cgroup/cgroup.procs; then
  refuse "/sys/fs/cgroup must be the host's root cgroup, or have no processes: give a container the host's cgroup namespace"
fi
