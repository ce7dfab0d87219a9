package doctor

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/ledger"
)

// Clock differences up to these are harmless.
const (
	toleratedDrift        = 2 * time.Second
	toleratedArchiveDrift = time.Minute
)

// An offset is the range within which a clock is ahead of the local one. HTTP dates have whole seconds, and requests take time.
type offset struct{ least, most time.Duration }

// from is the smallest possible difference between two clocks.
func (o offset) from(other offset) time.Duration {
	return max(0, o.least-other.most, other.least-o.most).Round(time.Second)
}

func (d *Doctor) measureOffset(ctx context.Context, clock func(context.Context) (time.Time, error)) (offset, error) {
	sent := d.now()
	at, err := clock(ctx)
	return offset{least: at.Sub(d.now()), most: at.Add(time.Second).Sub(sent)}, err
}

// clockAt reads the clock of the server that handles an API path.
func (d *Doctor) clockAt(path string) func(context.Context) (time.Time, error) {
	return func(ctx context.Context) (time.Time, error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimRight(d.Config.Host, "/")+path, nil)
		if err != nil {
			return time.Time{}, err
		}
		response, err := d.http.Do(request)
		if err != nil {
			return time.Time{}, err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return time.Time{}, fmt.Errorf("%s returned %s", path, response.Status)
		}
		return http.ParseTime(response.Header.Get("Date"))
	}
}

func (d *Doctor) checkClocks(ctx context.Context, _ *cluster) []Finding {
	apiServer, err := d.measureOffset(ctx, d.clockAt("/version"))
	if err != nil {
		return []Finding{warn("see the api check", "not checked: cannot read kube-apiserver's clock: %s", words(err))}
	}
	findings := []Finding{judgeDrift("this machine", offset{}.from(apiServer), toleratedDrift)}
	switch mint, err := d.measureOffset(ctx, d.clockAt(groupPath)); {
	case err != nil:
		findings = append(findings, warn("see the api check", "%s: %s", unreadableMintClock, words(err)))
	case mint.from(apiServer) > ledger.ClockSkew:
		findings = append(findings, fail(synchronize, "the clocks of the mint server and kube-apiserver are %s apart: beyond %s, operations get a Skewed finding", mint.from(apiServer), ledger.ClockSkew))
	default:
		findings = append(findings, judgeDrift("the mint server", mint.from(apiServer), toleratedDrift))
	}
	if d.Archive != nil {
		if archive, err := d.measureOffset(ctx, d.Archive.Clock); err == nil { // a proxy may not route it, and the archive check reports outages
			findings = append(findings, judgeDrift("VictoriaLogs", archive.from(apiServer), toleratedArchiveDrift))
		}
	}
	return findings
}

const synchronize = "synchronize the clocks with NTP"

func judgeDrift(name string, drift, tolerated time.Duration) Finding {
	if drift > tolerated {
		return warn(synchronize, "the clocks of %s and kube-apiserver are %s apart", name, drift)
	}
	return good("the clock of %s is in sync with kube-apiserver", name)
}
