// Package consumer is the one model of a Secret's clients, which switch and adopt share. It says which keys of a Secret
// hold a login, which containers read those keys, what else writes the Secret, and whether a rollout is complete. It makes no
// requests, and no result except Key.Value contains a password.
package consumer
