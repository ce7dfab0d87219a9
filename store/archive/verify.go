package archive

import (
	"context"
	"io"

	"github.com/mintlog/mintlog/store/archive/internal/checker"
)

// VerifyOptions say against what an archive is checked.
type VerifyOptions = checker.VerifyOptions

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

// A Verdict is what became of an archive.
type Verdict = checker.Verdict

// A Difference is what was done to rows of one namespace and one day.
type Difference = checker.Difference

// A Fault is a way in which an archive can differ from what was signed.
type Fault = checker.Fault

// The faults.
const (
	Removed       = checker.Removed
	Altered       = checker.Altered
	Inserted      = checker.Inserted
	Contradicting = checker.Contradicting
)

// A Doubt is something that could not be verified, but is no evidence of tampering.
type Doubt = checker.Doubt

// A Reason says why something could not be verified.
type Reason = checker.Reason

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
