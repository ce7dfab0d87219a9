apiVersion: v2
name: postgres
version: 0.0.0
