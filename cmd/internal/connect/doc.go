// Package connect has the flags with which a command reaches Kubernetes, NATS and VictoriaLogs and selects signing keys,
// and reads an installation's settings from its objects in the cluster.
package connect
