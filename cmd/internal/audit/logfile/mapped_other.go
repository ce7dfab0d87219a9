//go:build !unix

package logfile

import "os"

func withMapped(*os.File, int64, int64, func([]byte) error) (ok bool, err error) { return false, nil }
