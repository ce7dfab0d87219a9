apiVersion: v2
name: postgres
description: PostgreSQL under CloudNativePG.
version: 2.0.0
dependencies:
  - name: mintlog-credentials # the names of account Secrets: deploy/helm
    version: 1.0.0
    repository: file://../../../helm/mintlog-credentials
