// Package cli has what every command needs for its flags and its output, and imports no Kubernetes package: flag types that
// validate their values, the times that people type or paste, the text of users, gaps and CSV rows, and suggested commands.
package cli
