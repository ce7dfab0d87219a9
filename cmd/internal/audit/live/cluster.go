// Package live answers from a running installation: its VictoriaLogs is an audit.Source, and its credentials API an audit.View.
package live

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/projector/seals"
)

// A Cluster is the audit.Cluster of one command.
type Cluster struct {
	command          string // for the user agent
	checksSignatures bool   // the command has the flags for keys

	flags      *pflag.FlagSet
	archive    connect.ArchiveFlags
	kubernetes connect.ClusterFlags
	keys       connect.KeyFlags

	mintlog   *connect.Installation
	record    seals.Record
	deadline  time.Duration
	isRefused bool // the caller may not read the APIService
}

// ForWho returns the cluster of the who command.
func ForWho() *Cluster { return &Cluster{command: "who", checksSignatures: true} }

// ForExposure returns the cluster of the exposure command.
func ForExposure() *Cluster { return &Cluster{command: "exposure"} }

func (c *Cluster) Bind(flags *pflag.FlagSet) {
	c.flags = flags
	c.archive.Bind(flags)
	c.kubernetes.BindPerson(flags)
	if c.checksSignatures {
		c.keys.Bind(flags)
	}
}

func (c *Cluster) Validate() error { return c.archive.Validate() }

func (c *Cluster) Find(ctx context.Context) (_ audit.Settings, err error) {
	c.mintlog, err = c.kubernetes.FindInstallation(ctx, c.command)
	settings := SettingsOf(c.mintlog)
	settings.PortForward = c.mintlog.Forward() + c.kubernetes.Arguments()
	if c.flags.Changed("attribution-deadline") {
		settings.Deadline, _ = time.ParseDuration(c.flags.Lookup("attribution-deadline").Value.String())
	}
	c.deadline, c.isRefused = settings.Deadline, apierrors.IsForbidden(err)
	return settings, markForbidden(err)
}

// SettingsOf returns what the arguments of an installation's components set.
func SettingsOf(mintlog *connect.Installation) audit.Settings {
	settings := audit.Settings{Namespace: mintlog.Namespace, OwnUsers: mintlog.OwnUsers, Deadline: mintlog.AttributionDeadline, Cozystack: mintlog.CozystackUsers}
	if len(mintlog.OwnUsers) == 0 { // the archiver's arguments are not known
		settings.Cozystack = cozystack.DefaultUsers
	}
	return settings
}

func (c *Cluster) Archive(ctx context.Context) (audit.Source, error) {
	if err := c.archive.Discover(ctx, c.mintlog); err != nil {
		return nil, fmt.Errorf("%w: %w", audit.ErrNoArchive, c.explainDiscovery(ctx, err))
	}
	archived, err := c.archive.OpenOf(c.mintlog)
	return &Source{Archive: archived, Record: &c.record, Deadline: c.deadline}, err
}

// explainDiscovery names every missing permission at once, if one of them has kept the archive from being found.
func (c *Cluster) explainDiscovery(ctx context.Context, err error) error {
	if c.isRefused {
		_, _ = c.View()
	}
	mayBeRefused := c.mintlog.ArchiveURL == "" || apierrors.IsForbidden(err)
	if c.mintlog.Cluster == nil || !mayBeRefused {
		return err
	}
	missing := c.mintlog.MissingPermissions(ctx)
	if len(missing) == 0 {
		return err
	}
	return audit.ForbiddenError{Err: errors.New("you lack these permissions: " + strings.Join(missing, ", "))}
}

func (c *Cluster) ReadSeals(ctx context.Context) error {
	if c.isRefused { // the cluster is reachable, and may let the caller read the ConfigMap
		_, _ = c.View()
	}
	record, err := c.keys.Load(ctx, c.mintlog)
	if err == nil || len(c.record.Keys) == 0 {
		c.record = *record
	}
	if apierrors.IsForbidden(err) {
		return audit.ForbiddenError{Err: errors.New("you lack the permission to get it in the namespace " + c.mintlog.Namespace)}
	}
	if err != nil {
		return err
	}
	return cli.Unless(record.HasGaps, "the projector has not written it")
}

// View also works if Find failed: a tenant may read credentials, but not the installation.
func (c *Cluster) View() (_ audit.View, err error) {
	if c.mintlog.Cluster == nil {
		if c.mintlog.Cluster, err = c.kubernetes.Connect(c.command); err != nil {
			return nil, err
		}
	}
	return view{c.mintlog}, nil
}

// markForbidden tells the mint server's refusal to serve a namespace from a missing permission. Both have the status 403.
func markForbidden(err error) error {
	if apierrors.IsForbidden(err) && strings.HasSuffix(err.Error(), " is not enrolled") {
		return audit.ErrNotEnrolled
	}
	if apierrors.IsForbidden(err) {
		return audit.ForbiddenError{Err: err}
	}
	return err
}
