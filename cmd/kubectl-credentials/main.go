// Command kubectl-credentials is the kubectl plugin `kubectl credentials`: it lists a namespace's credentials, mints
// and revokes their passwords, and shows who did what to them.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/go-logr/logr"
	_ "golang.org/x/crypto/x509roots/fallback" // the image has no CA file, and a login check must verify publicly trusted certificates there too
	"k8s.io/klog/v2"

	"github.com/mintlog/mintlog/cmd/internal/plugin"
	"github.com/mintlog/mintlog/cmd/printable"
)

func main() {
	// A reader that went away must be an error that mint can report: the password it did not get has been stored.
	signal.Ignore(syscall.SIGPIPE)
	// client-go logs through klog; nothing it might log is for a user, and a body holds a password.
	klog.SetLogger(logr.Discard())
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	printable.SetLocale(os.Getenv)
	code := plugin.Run(ctx, os.Args)
	stop()
	os.Exit(code)
}
