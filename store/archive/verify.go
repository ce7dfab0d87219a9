package archive

import (
	"context"
	"io"

	"github.com/mintlog/mintlog/store/archive/internal/checker"
)

// Verify checks what VictoriaLogs has, one day after the other, newest first.
func (a *Archive) Verify(ctx context.Context, o VerifyOptions) (Verdict, error) {
	return checker.Verify(ctx, &a.rows, o)
}

// VerifyExport checks rows exported from VictoriaLogs, in any order: one JSON object per line, or a JSON array. The export
// is read several times.
func VerifyExport(cluster string, export io.ReadSeeker, o VerifyOptions) (Verdict, error) {
	return checker.VerifyExport(cluster, export, o)
}

// VerifyExportFunc is VerifyExport for an export that cannot seek. It calls open once for each pass.
func VerifyExportFunc(cluster string, open func() (io.ReadCloser, error), o VerifyOptions) (Verdict, error) {
	return checker.VerifyExportFunc(cluster, open, o)
}

// The faults.
const (
	Removed       = checker.Removed
	Altered       = checker.Altered
	Inserted      = checker.Inserted
	Contradicting = checker.Contradicting
)

// The reasons.
const (
	ReasonNothingSigned    = checker.ReasonNothingSigned
	ReasonUnknownKey       = checker.ReasonUnknownKey
	ReasonRevokedKey       = checker.ReasonRevokedKey
	ReasonEarlierKey       = checker.ReasonEarlierKey
	ReasonPending          = checker.ReasonPending
	ReasonUnsigned         = checker.ReasonUnsigned
	ReasonPartialDay       = checker.ReasonPartialDay
	ReasonUnknownRetention = checker.ReasonUnknownRetention
	ReasonAddedField       = checker.ReasonAddedField
	ReasonExpired          = checker.ReasonExpired
	ReasonAbandoned        = checker.ReasonAbandoned
	ReasonDiskLimit        = checker.ReasonDiskLimit
	ReasonChangeRows       = checker.ReasonChangeRows
	ReasonShorterRetention = checker.ReasonShorterRetention
	ReasonNoProbe          = checker.ReasonNoProbe
	ReasonUnprovenEnd      = checker.ReasonUnprovenEnd
)
