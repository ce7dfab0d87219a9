package archive

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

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
	err := a.scan(ctx, start, end, logSource, "| limit "+strconv.Itoa(aliasSample)+" | fields "+fieldAuditID+", "+fieldStaged, func(r row) error {
		// A client can send one audit ID to two clusters, but cannot choose the timestamp.
		request := "(" + exactly(fieldAuditID, r[fieldAuditID]) + " " + exactly(fieldStaged, strings.TrimSuffix(r[fieldStaged], "Z")) + "*)"
		if len(sample) < aliasSample && len(request) < 200 {
			sample = append(sample, request)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	filter := " _stream:{log_source=" + quote(logSource) + "} " + exactly(fieldEventID, "") + " !" + fieldCluster + ":in(" + quote(a.cluster) + `,"")`
	if len(sample) > 0 {
		filter += " (" + strings.Join(sample, " or ") + ")"
	}
	names := map[string]bool{}
	err = a.eachWindow(ctx, start, end, func(from, to time.Time) error {
		return a.rows(ctx, timeFilter(from, to)+filter+" | uniq by ("+fieldCluster+") limit 10", func(r row) error {
			names[r[fieldCluster]] = true
			return nil
		})
	})
	return slices.Sorted(maps.Keys(names)), err
}

// ClustersOf returns the names under which the archiver that knows of a gap may write: those with a row for the gap or,
// until it has one, those with seals. It checks no signature.
func (a *Archive) ClustersOf(ctx context.Context, g gap.Gap) ([]string, error) {
	names := map[string]bool{}
	thisGap := exactly("gap", g.Identity()) + " " + exactly("foundAt", formatTime(g.FoundAt))
	for _, filter := range []string{"{log_source=" + quote(gapSource) + "} " + thisGap, "{log_source=" + quote(sealSource) + "}"} {
		err := a.eachWindow(ctx, time.Time{}, time.Time{}, func(from, to time.Time) error {
			return a.rows(ctx, timeFilter(from, to)+" _stream:"+filter+" | uniq by ("+fieldCluster+")", func(r row) error {
				names[r[fieldCluster]] = true
				return nil
			})
		})
		if err != nil || len(names) > 0 {
			return slices.Sorted(maps.Keys(names)), err
		}
	}
	return nil, nil
}
