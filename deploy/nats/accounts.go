// Package nats embeds accounts.conf, so that the built-in stream enforces the same permissions as an external NATS.
package nats

import _ "embed"

// Accounts is the text of accounts.conf.
//
//go:embed accounts.conf
var Accounts string
