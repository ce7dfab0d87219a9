apiVersion: v2
name: mintlog
description: Application passwords that are shown once, with every change attributed from the Kubernetes audit log
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.33.0-0"
