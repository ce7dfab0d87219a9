package verify

import (
	"fmt"
	"io"
	"math"
	"os"
	"slices"

	"github.com/mintlog/mintlog/ingest/textfile"
	historyverify "github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/archive"
)

// Export verifies a file of exported rows. The path "-" means stdin.
func Export(path string, stdin io.Reader, cluster string, o archive.VerifyOptions) (*historyverify.Report, error) {
	file, release, err := openSeekable(path, stdin)
	if err != nil {
		return nil, fmt.Errorf("--export: %w", err)
	}
	defer release()
	verdict, err := archive.VerifyExportFunc(cluster, func() (io.ReadCloser, error) {
		decoded, err := textfile.NewReader(io.NewSectionReader(file, 0, math.MaxInt64))
		return io.NopCloser(decoded), err
	}, o)
	report := historyverify.ForExport(verdict)
	report.Unproven = o.Until.IsZero() || slices.ContainsFunc(verdict.Doubts, func(d archive.Doubt) bool { return d.Reason == archive.ReasonUnprovenEnd })
	report.Export = true
	if !report.Unproven {
		report.Until = o.Until.UTC()
	}
	return report, err
}

// openSeekable opens a file that will be read several times. Standard input and pipes are copied to a temporary file.
func openSeekable(path string, input io.Reader) (_ io.ReaderAt, release func(), _ error) {
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, nil, err
		}
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			return file, func() { _ = file.Close() }, nil
		}
		defer file.Close()
		input = file
	}
	copied, err := os.CreateTemp("", "mintlog-export-")
	if err != nil {
		return nil, nil, err
	}
	release = func() { _, _ = copied.Close(), os.Remove(copied.Name()) }
	if _, err := io.Copy(copied, input); err != nil {
		release()
		return nil, nil, err
	}
	return copied, release, nil
}
