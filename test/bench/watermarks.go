package main

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

const (
	oneDay         = 24 * time.Hour
	probeInterval  = 30 * time.Second
	probesPerRound = 4 // three kube-apiservers, and the Service
	rebootLength   = 6 * time.Minute
)

// A probeHistory describes the watermarks of an installation that has lost nothing.
type probeHistory struct {
	key         ed25519.PrivateKey
	from, until time.Time
	reboots     int
	fragments   int64 // of each round, as 0.5.0 stored them with two archivers
}

// probedSince covers the time from from until after the end of any scenario.
func probedSince(key ed25519.PrivateKey, from time.Time) probeHistory {
	return probeHistory{key: key, from: from, until: time.Now().Add(3 * time.Hour)}
}

// insert stores the watermarks, and returns their size as JSON.
func (h probeHistory) insert(server string) (size int, err error) {
	run := coverage.Run{Series: h.from.Unix(), First: 1, From: h.from, Until: h.from}
	uptime := h.until.Sub(h.from) / time.Duration(h.reboots+1)
	reboot := h.from.Add(uptime)
	var lines []byte
	for run.Until.Before(h.until) {
		filed := run.Until
		run.Last, run.Until = run.Last+probesPerRound, filed.Add(probeInterval+time.Duration(run.Last%997)*time.Microsecond)
		if filed.After(reboot) {
			run.Until, reboot = filed.Add(rebootLength), reboot.Add(uptime)
		}
		batches := fmt.Sprintf("%s/abcdefghijklm=33 %s/nopqrstuvwxyz=%d", filed.Add(-oneDay).Format(time.DateOnly), filed.Format(time.DateOnly), 1+filed.Hour())
		isSuperseded := h.until.Sub(filed) > time.Hour
		lines = h.appendRow(lines, run, batches, filed, isSuperseded)
		for i := range h.fragments {
			lines = h.appendRow(lines, coverage.Run{Series: run.Series, First: run.Last - 1 - i, Last: run.Last - 1 - i}, batches, run.Until, isSuperseded)
		}
		if len(lines) > 2<<20 || !run.Until.Before(h.until) {
			if err := insertLines(server, lines); err != nil {
				return 0, err
			}
			size, lines = size+len(lines), lines[:0]
		}
	}
	victorialogs.Flush(must{}, server)
	return size, nil
}

// appendRow gives a superseded row a random signature, which takes the same space and saves a minute for a year.
func (h probeHistory) appendRow(lines []byte, run coverage.Run, batches string, filed time.Time, isSuperseded bool) []byte {
	text := func(t time.Time) string {
		if t.IsZero() {
			return ""
		}
		return t.UTC().Truncate(time.Microsecond).Format(time.RFC3339Nano)
	}
	f := []string{archive.DefaultCluster, fmt.Sprintf("%d/%d", run.Series, run.First), strconv.FormatInt(run.Last, 10), text(run.From), text(run.Until), batches}
	signature := make([]byte, ed25519.SignatureSize)
	if isSuperseded {
		_, _ = rand.Read(signature) // it never fails
	} else {
		signature = ed25519.Sign(h.key, fmt.Appendf(nil, "mintlog_watermark %q", f))
	}
	return fmt.Appendf(lines, `{"_time":"%s","_msg":"watermark","log_source":"mintlog_watermark","cluster":"%s","run":"%s","last":"%s",`+
		`"from":"%s","until":"%s","batches":"%s","key":"%s","signature":"%s"}`+"\n", text(filed), f[0], f[1], f[2], f[3], f[4], f[5],
		base64.StdEncoding.EncodeToString(h.key.Public().(ed25519.PublicKey)), base64.StdEncoding.EncodeToString(signature))
}

func insertLines(server string, lines []byte) error {
	response, err := http.Post(server+"/insert/jsonline?_stream_fields=log_source", "application/stream+json", bytes.NewReader(lines))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("insert watermarks: VictoriaLogs returned %d", response.StatusCode)
	}
	return nil
}
