# An application declared as a HelmRelease, as on Cozystack. It requires Flux's CRD or the chart value crds.helmReleases.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: postgres-orders
  namespace: tenant-demo
  labels:
    apps.cozystack.io/application.kind: Postgres
    apps.cozystack.io/application.group: apps.cozystack.io
    apps.cozystack.io/application.name: orders
spec:
  interval: 5m
  chartRef: {kind: ExternalArtifact, name: postgres, namespace: cozy-system}
  values:
    users:
      app: {}
      Report.Reader: {}
