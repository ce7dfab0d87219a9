# Runs Vector with the ConfigMap and the Secrets that docs/guides/install-on-eks-or-aks.md creates. It keeps no state: a message leaves
# the cloud's queue only after mintlog has stored its events, or has rejected it as malformed or too large.
apiVersion: v1
kind: ServiceAccount
metadata: {name: audit-shipper, namespace: mintlog}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: audit-shipper, namespace: mintlog}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: audit-shipper}}
  template:
    metadata: {labels: {app.kubernetes.io/name: audit-shipper}}
    spec:
      serviceAccountName: audit-shipper
      securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: vector
          image: timberio/vector:0.57.0-distroless-libc
          args: [--config, /etc/shipper/config/vector.yaml]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          resources: {requests: {cpu: 50m, memory: 128Mi}, limits: {memory: 1Gi}}
          volumeMounts:
            - {name: config, mountPath: /etc/shipper/config, readOnly: true}
            - {name: source, mountPath: /etc/shipper/source, readOnly: true}
            - {name: client, mountPath: /etc/shipper/client, readOnly: true}
            - {name: server, mountPath: /etc/shipper/server, readOnly: true}
            - {name: data, mountPath: /var/lib/vector}
      volumes:
        - {name: config, configMap: {name: audit-shipper}}
        - {name: source, secret: {secretName: audit-shipper-source}}
        - {name: client, secret: {secretName: audit-shipper-tls}}
        - {name: server, secret: {secretName: mintlog-ingest-tls, items: [{key: ca.crt, path: ca.crt}]}}
        - {name: data, emptyDir: {}}
