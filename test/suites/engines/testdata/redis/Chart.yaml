apiVersion: v2
name: redis
version: 0.0.0
