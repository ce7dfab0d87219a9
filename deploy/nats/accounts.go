// Package nats embeds accounts.conf for programs that configure an external NATS.
package nats

import _ "embed"

//go:embed accounts.conf
var accounts string

// Accounts returns the text of accounts.conf.
func Accounts() string { return accounts }
