apiVersion: v2
name: mintlog-credentials
description: >-
  Template helpers that compute the names of mintlog's account Secrets.
type: library
version: 1.0.0
