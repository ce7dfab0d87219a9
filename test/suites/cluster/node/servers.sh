#!/bin/bash
# Starts Kubernetes inside the node, from the repository root, and exits when the node is Ready.
set -eu
: "${NODE_IP:?servers.sh must be started by init.sh}"
conf=/etc/kubernetes
pki=$conf/pki
export KUBECONFIG=$conf/super-admin.conf
pod_range='"subnet": "10.244.0.0/24", "rangeEnd": "10.244.0.253"'
[ "$NUMBER" = 0 ] || pod_range="\"subnet\": \"10.244.$NUMBER.0/24\""

# The first node runs etcd, the controllers and DNS.
is_first() { [ "$NODE_IP" = "$FIRST_IP" ]; }

start() {
  "$@" >>"/var/log/$1.log" 2>&1 &
  echo $! >"/run/$1.pid"
}

configure() {
  mkdir -p /etc/cni/net.d $conf/mintlog /var/log/audit/kube
  cp deploy/audit/policy.yaml $conf/mintlog
  : >$conf/apiserver.flags
  cat >/etc/cni/net.d/10.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
 "hairpinMode": true, "ipam": {"type": "host-local", $pod_range}}]}
END
  cat >$conf/containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[grpc]
address = "$CONTAINERD_ADDRESS"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "/etc/cni/net.d"
END
  cat >$conf/kubeadm.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: $NODE_IP}
nodeRegistration: {criSocket: "unix://$CONTAINERD_ADDRESS"}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $(kubeadm version -o short | grep -oE '^v[0-9.]+')
encryptionAlgorithm: ECDSA-P256
apiServer: {certSANs: [$SECOND_IP]}
networking: {serviceSubnet: 10.96.0.0/16}
END
  cat >$conf/kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix://$CONTAINERD_ADDRESS
authentication: {x509: {clientCAFile: $pki/ca.crt}}
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
clusterDNS: [$FIRST_IP]
clusterDomain: cluster.local
volumePluginDir: /var/lib/kubelet/volumeplugins
imageGCHighThresholdPercent: 100 # a collected image cannot be pulled again
evictionHard: {nodefs.available: "0%", imagefs.available: "0%", nodefs.inodesFree: "0%"}
END
  if ! is_first; then
    mkdir -p $pki
    cp "$FIRST_STATE"/etc/kubernetes/pki/{ca,front-proxy-ca,sa}.* $pki
  fi
  for phase in certs kubeconfig; do kubeadm init phase $phase all --config $conf/kubeadm.yaml; done
  [ "$ROLE" = control-plane ] || sed -i "s|https://$NODE_IP:|https://$FIRST_IP:|" $conf/*.conf
}

# kube-apiserver has kubeadm's flags and the quickstart's audit flags. When it exits it restarts with apiserver.flags added.
supervise_apiserver() {
  while :; do
    mapfile -t extra <$conf/apiserver.flags
    audit=(--audit-policy-file="$conf/mintlog/policy.yaml" --audit-log-path=/var/log/audit/kube/audit.log --audit-log-mode=blocking
      --audit-log-maxsize=100 --audit-log-maxbackup=10 --audit-log-maxage=30)
    if [ -e $conf/no-audit ]; then audit=(); fi
    start kube-apiserver --advertise-address="$NODE_IP" --bind-address="$NODE_IP" --etcd-servers="http://$FIRST_IP:2379" --allow-privileged \
      --authorization-mode=Node,RBAC --enable-admission-plugins=NodeRestriction --service-cluster-ip-range=10.96.0.0/16 \
      --client-ca-file=$pki/ca.crt --tls-cert-file=$pki/apiserver.crt --tls-private-key-file=$pki/apiserver.key \
      --kubelet-client-certificate=$pki/apiserver-kubelet-client.crt --kubelet-client-key=$pki/apiserver-kubelet-client.key \
      --kubelet-preferred-address-types=InternalIP \
      --proxy-client-cert-file=$pki/front-proxy-client.crt --proxy-client-key-file=$pki/front-proxy-client.key \
      --requestheader-client-ca-file=$pki/front-proxy-ca.crt --requestheader-allowed-names=front-proxy-client \
      --requestheader-extra-headers-prefix=X-Remote-Extra- --requestheader-group-headers=X-Remote-Group \
      --requestheader-username-headers=X-Remote-User --service-account-issuer=https://kubernetes.default.svc.cluster.local \
      --service-account-key-file=$pki/sa.pub --service-account-signing-key-file=$pki/sa.key \
      "${audit[@]}" "${extra[@]}"
    wait $! || sleep 1
  done
}

# publish_names RESOURCE TEMPLATE: pods resolve the names that the template prints. The node itself resolves none, like a real node.
publish_names() {
  while :; do
    kubectl get "$1" -A --watch -o go-template="$2" |
      while read -r name address; do
        [ "$address" != None ] || continue
        echo "$address $name.svc.cluster.local" >"/run/hosts/$name"
        kill -HUP "$(</run/dnsmasq.pid)"
      done || true
    sleep 2
  done
}

start_controllers() {
  kubectl create clusterrolebinding kubeadm:cluster-admins --clusterrole cluster-admin --group kubeadm:cluster-admins --dry-run=client -o yaml |
    kubectl apply -f -
  start kube-controller-manager --kubeconfig=$conf/controller-manager.conf --leader-elect=false --secure-port=0 \
    --use-service-account-credentials --root-ca-file=$pki/ca.crt --service-account-private-key-file=$pki/sa.key
  start kube-scheduler --kubeconfig=$conf/scheduler.conf --leader-elect=false --secure-port=0
  publish_names services '{{if .spec.clusterIP}}{{.metadata.name}}.{{.metadata.namespace}} {{.spec.clusterIP}}{{"\n"}}{{end}}' &
  publish_names pods '{{if and .spec.subdomain .status.podIP}}{{.spec.hostname}}.{{.spec.subdomain}}.{{.metadata.namespace}} {{.status.podIP}}{{"\n"}}{{end}}' &
}

[ -e $KUBECONFIG ] || configure
mkdir /run/hosts
start containerd --config $conf/containerd.toml
if is_first; then
  start etcd --data-dir /var/lib/etcd --unsafe-no-fsync --{listen,advertise}-client-urls="http://$FIRST_IP:2379"
  start dnsmasq -k -C /dev/null -u root --pid-file= --no-resolv --no-hosts --local=/#/ --hostsdir=/run/hosts \
    --listen-address="$NODE_IP" --bind-interfaces
fi
if [ "$ROLE" = control-plane ]; then
  supervise_apiserver &
fi
until kubectl get --raw /readyz >/dev/null 2>&1; do sleep 1; done
if is_first; then
  start_controllers
fi
start kubelet --config $conf/kubelet.yaml --kubeconfig $conf/kubelet.conf --node-ip "$NODE_IP"
# The conntrack limit is global, so kube-proxy must leave it alone.
start kube-proxy --kubeconfig $KUBECONFIG --proxy-mode iptables --cluster-cidr 10.244.0.0/16 --oom-score-adj 0 \
  --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
for condition in create condition=Ready; do kubectl wait "node/$(hostname)" --for $condition --timeout 3m; done
[ "$ROLE" != control-plane ] || kubectl label --overwrite node "$(hostname)" node-role.kubernetes.io/control-plane=
kubectl wait serviceaccount/default --for create --timeout 3m
