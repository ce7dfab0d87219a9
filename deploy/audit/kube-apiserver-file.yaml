# kubeadm: write the audit log to files. Merge this into the ClusterConfiguration, copy deploy/audit/policy.yaml to
# /etc/kubernetes/mintlog on each control-plane node, and run on one node at a time:
#   kubeadm init phase control-plane apiserver --config FILE
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
apiServer:
  extraArgs:
    - {name: audit-policy-file, value: /etc/kubernetes/mintlog/policy.yaml}
    - {name: audit-log-path, value: /var/log/audit/kube/audit.log}
    # The default. In batch mode, buffered events are lost if kube-apiserver crashes.
    - {name: audit-log-mode, value: blocking}
    # Keep enough files to cover an outage of mintlog. They are also reread if the stream is lost.
    - {name: audit-log-maxsize, value: "100"}
    - {name: audit-log-maxbackup, value: "10"}
    - {name: audit-log-maxage, value: "30"}
    # Do not set audit-log-truncate-enabled: it drops oversized events, and a client controls the size of its own.
  extraVolumes:
    - {name: mintlog, hostPath: /etc/kubernetes/mintlog, mountPath: /etc/kubernetes/mintlog, readOnly: true, pathType: Directory}
    - {name: audit, hostPath: /var/log/audit/kube, mountPath: /var/log/audit/kube, pathType: DirectoryOrCreate}
