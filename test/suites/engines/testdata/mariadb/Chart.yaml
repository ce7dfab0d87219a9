apiVersion: v2
name: mariadb
version: 0.0.0
