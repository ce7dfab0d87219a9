package server

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"strconv"

	"k8s.io/klog/v2"
)

// MaxVerbosity is the highest verbosity of the Kubernetes libraries that is allowed: above it they log the bodies of
// requests and answers, and passwords stand in them.
const MaxVerbosity = 7

// LogKubernetes has the Kubernetes libraries of the whole process log to log, and say as much as that takes, or MaxVerbosity
// allows. It is to be called before anything of Kubernetes is started.
func LogKubernetes(log *slog.Logger) error {
	verbosity := MaxVerbosity
	for verbosity > 0 && !log.Enabled(context.Background(), slog.Level(-verbosity)) {
		verbosity--
	}
	klog.SetSlogLogger(log)
	return SetKubernetesVerbosity(verbosity)
}

// SetKubernetesVerbosity sets the verbosity of the Kubernetes libraries, up to MaxVerbosity.
func SetKubernetesVerbosity(verbosity int) error {
	flags := flag.NewFlagSet("klog", flag.ContinueOnError)
	klog.InitFlags(flags)
	if err := flags.Set("v", strconv.Itoa(min(verbosity, MaxVerbosity))); err != nil {
		return fmt.Errorf("set the verbosity of the Kubernetes libraries: %w", err)
	}
	return nil
}
