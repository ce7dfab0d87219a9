// Package nats embeds accounts.conf, so that the built-in stream enforces the same permissions as an external NATS.
package nats

import _ "embed"

//go:embed accounts.conf
var accounts string

// Accounts returns the text of accounts.conf.
func Accounts() string { return accounts }
