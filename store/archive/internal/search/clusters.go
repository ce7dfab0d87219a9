package search

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/gap"
)

// Cluster is the value of the cluster field on this archive's rows.
func (a *Archive) Cluster() string { return a.cluster }

// aliasSample is how many of a cluster's own rows are looked up under other cluster names.
const aliasSample = 50

// Aliases returns the other names under which another pipeline may have stored this cluster's audit log in [start, end).
// If the cluster has rows in that range, these are the names that share requests with it. Otherwise they are all names.
func (a *Archive) Aliases(ctx context.Context, start, end time.Time) ([]string, error) {
	var sample []string
	err := a.Scan(ctx, start, end, format.LogSource, "| limit "+strconv.Itoa(aliasSample)+" | fields "+format.FieldAuditID+", "+format.FieldStaged, func(r format.Row) error {
		// A client can send one audit ID to two clusters, but cannot choose the timestamp.
		request := "(" + vlogs.Exactly(format.FieldAuditID, r[format.FieldAuditID]) + " " + vlogs.Exactly(format.FieldStaged, strings.TrimSuffix(r[format.FieldStaged], "Z")) + "*)"
		if len(sample) < aliasSample && len(request) < 200 {
			sample = append(sample, request)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	filter := " _stream:{log_source=" + vlogs.Quote(format.LogSource) + "} " + vlogs.Exactly(format.FieldEventID, "") + " !" + format.FieldCluster + ":in(" + vlogs.Quote(a.cluster) + `,"")`
	if len(sample) > 0 {
		filter += " (" + strings.Join(sample, " or ") + ")"
	}
	names := map[string]bool{}
	err = a.EachWindow(ctx, start, end, func(from, to time.Time) error {
		return a.Rows(ctx, vlogs.TimeFilter(from, to)+filter+" | uniq by ("+format.FieldCluster+") limit 10", func(r format.Row) error {
			names[r[format.FieldCluster]] = true
			return nil
		})
	})
	return slices.Sorted(maps.Keys(names)), err
}

// ClustersOf returns the names under which the archiver that knows of a gap may write: those with a row for the gap or,
// until it has one, those with seals. It checks no signature.
func (a *Archive) ClustersOf(ctx context.Context, g gap.Gap) ([]string, error) {
	names := map[string]bool{}
	thisGap := vlogs.Exactly("gap", g.Identity()) + " " + vlogs.Exactly("foundAt", format.FormatTime(g.FoundAt))
	for _, filter := range []string{"{log_source=" + vlogs.Quote(format.GapSource) + "} " + thisGap, "{log_source=" + vlogs.Quote(format.SealSource) + "}"} {
		err := a.EachWindow(ctx, time.Time{}, time.Time{}, func(from, to time.Time) error {
			return a.Rows(ctx, vlogs.TimeFilter(from, to)+" _stream:"+filter+" | uniq by ("+format.FieldCluster+")", func(r format.Row) error {
				names[r[format.FieldCluster]] = true
				return nil
			})
		})
		if err != nil || len(names) > 0 {
			return slices.Sorted(maps.Keys(names)), err
		}
	}
	return nil, nil
}
