#!/bin/bash
# PID 1 of the node: sets up its mounts and network, and starts the servers. It exits when its standard input is closed,
# and the kernel then removes every process, mount, link and firewall rule of the node.
set -eu
[ $$ = 1 ] || { echo "init.sh must be started by isolate.sh" >&2; exit 1; }
# A node of a cluster has a NUMBER and a ROLE, and the first one's directory in FIRST_STATE. A single node has number 0.
export NUMBER=${NUMBER:-0} ROLE=${ROLE:-control-plane} SECOND_IP=10.244.0.254
if [ "$NUMBER" = 0 ]; then
  export NODE_IP=10.244.0.1 FIRST_IP=10.244.0.1
  hostname mintlog-control-plane
else
  export NODE_IP=172.30.0.$NUMBER FIRST_IP=172.30.0.1
  hostname "node-$NUMBER"
fi

mkdir -p "$STATE"/{lib,etc,etc.work,sysctl,home}
mount -t tmpfs run /run
mount --bind "$STATE/lib" /var/lib
mount --bind "$STATE/log" /var/log
mount -t overlay etc -o "lowerdir=/etc,upperdir=$STATE/etc,workdir=$STATE/etc.work" /etc
if [ ! -e "$STATE/etc/machine-id" ]; then # the first boot
  rm -rf /etc/{hosts,resolv.conf,machine-id,kubernetes,cni}
  : >/etc/resolv.conf
  printf '127.0.0.1 localhost\n%s %s\n' "$NODE_IP" "$(hostname)" >/etc/hosts
  openssl rand -hex 16 >/etc/machine-id
fi

mount -t sysfs sys /sys
mount -o remount,bind,ro /sys
if [ "$CGROUP_VERSION" = 2 ]; then
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
else
  mount -t tmpfs cgroups /sys/fs/cgroup
  for controller in $CONTROLLERS; do
    mkdir "/sys/fs/cgroup/$controller"
    mount -t cgroup -o "${controller/systemd/none,name=systemd}" cgroup "/sys/fs/cgroup/$controller"
  done
fi

# Global sysctls are read-only. kubelet would set six of them; it finds the values it wants in plain files instead.
for directory in /proc/sys/{vm,kernel,fs}; do
  mount --bind "$directory" "$directory"
  mount -o remount,bind,ro "$directory"
done
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$STATE/sysctl/$(basename "${setting%=*}")
  echo "${setting#*=}" >"$file"
  mount --bind "$file" "/proc/sys/${setting%=*}"
done
mount --make-rshared /

# There is no default route and no link out. Both sysctls belong to this network namespace.
ip link set lo up
if [ "$NUMBER" = 0 ]; then
  ip link add cni0 address 02:00:00:00:00:01 type bridge
  ip addr add "$NODE_IP/24" dev cni0
  ip addr add $SECOND_IP/24 dev cni0
  ip link set cni0 up
  ip route add 10.96.0.0/16 dev cni0
else
  echo yes >"$STATE/isolated"
  read -r # until eth0 is connected to the cluster's bridge
  ip addr add "$NODE_IP/24" dev eth0
  ip link set eth0 up
  for other in {1..9}; do
    [ "$other" = "$NUMBER" ] || ip route add "10.244.$other.0/24" via "172.30.0.$other"
  done
  ip route add 10.96.0.0/16 dev eth0
fi
sysctl -q net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1

{
  status=0
  bash "$(dirname "$0")/servers.sh" || status=$?
  echo $status >"$STATE/status"
} </dev/null &
cat >/dev/null # bash reaps orphans while it waits
exit 0
