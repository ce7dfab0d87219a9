# A one-node cluster with the audit settings of deploy/audit/kube-apiserver-file.yaml. Run kind from the repository root,
# because hostPath is relative.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
name: mintlog
nodes:
  - role: control-plane
    extraMounts:
      # policy.yaml, on the node where kube-apiserver looks for it.
      - {hostPath: deploy/audit, containerPath: /etc/kubernetes/mintlog, readOnly: true}
kubeadmConfigPatches:
  # kind applies the patch that matches its kubeadm API: v1beta4 from Kubernetes 1.36,
  - |
    apiVersion: kubeadm.k8s.io/v1beta4
    kind: ClusterConfiguration
    apiServer:
      extraArgs:
        - {name: audit-policy-file, value: /etc/kubernetes/mintlog/policy.yaml}
        - {name: audit-log-path, value: /var/log/audit/kube/audit.log}
        - {name: audit-log-mode, value: blocking}
        - {name: audit-log-maxsize, value: "100"}
        - {name: audit-log-maxbackup, value: "10"}
        - {name: audit-log-maxage, value: "30"}
      extraVolumes:
        - {name: mintlog, hostPath: /etc/kubernetes/mintlog, mountPath: /etc/kubernetes/mintlog, readOnly: true, pathType: Directory}
        - {name: audit, hostPath: /var/log/audit/kube, mountPath: /var/log/audit/kube, pathType: DirectoryOrCreate}
  # and v1beta3 before that.
  - |
    apiVersion: kubeadm.k8s.io/v1beta3
    kind: ClusterConfiguration
    apiServer:
      extraArgs:
        audit-policy-file: /etc/kubernetes/mintlog/policy.yaml
        audit-log-path: /var/log/audit/kube/audit.log
        audit-log-mode: blocking
        audit-log-maxsize: "100"
        audit-log-maxbackup: "10"
        audit-log-maxage: "30"
      extraVolumes:
        - {name: mintlog, hostPath: /etc/kubernetes/mintlog, mountPath: /etc/kubernetes/mintlog, readOnly: true, pathType: Directory}
        - {name: audit, hostPath: /var/log/audit/kube, mountPath: /var/log/audit/kube, pathType: DirectoryOrCreate}
