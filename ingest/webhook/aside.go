package webhook

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// aside keeps what could not be used, for people to look at: the newest of it, in a directory, one file each. It may
// hold whatever an audit policy records, so nobody but the process's own user can read it.
type aside struct {
	directory string
	maxBytes  int64
	mu        sync.Mutex // one keeps at a time
}

const (
	asideEnd      = ".aside.json" // of the files' names; others in the directory are left alone
	maxAsideFiles = 1000
)

func openAside(directory string, maxBytes int64) (*aside, error) {
	if err := os.MkdirAll(directory, 0o700); err != nil {
		return nil, fmt.Errorf("creating the set-aside directory: %w", err)
	}
	return &aside{directory: directory, maxBytes: maxBytes}, nil
}

// keep writes an item, the same one under the same name: a batch that is delivered again brings the same bytes. Of an item
// that is longer than everything that may be kept, the beginning is written.
func (a *aside) keep(source, reason string, item []byte) error {
	name := fmt.Sprintf("%s_%s_%x%s", reason, source, sha256.Sum256(item), asideEnd)
	item = item[:min(int64(len(item)), a.maxBytes)]
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := os.WriteFile(filepath.Join(a.directory, name), item, 0o600); err != nil {
		return fmt.Errorf("setting an item aside: %w", err)
	}
	return a.removeOldest()
}

// removeOldest removes what is more than may be kept.
func (a *aside) removeOldest() error {
	entries, err := os.ReadDir(a.directory)
	if err != nil {
		return fmt.Errorf("listing the items that were set aside: %w", err)
	}
	var files []fs.FileInfo
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && strings.HasSuffix(entry.Name(), asideEnd) {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	size := int64(0)
	for i, file := range files {
		if size += file.Size(); size > a.maxBytes || i >= maxAsideFiles {
			err = errors.Join(err, os.Remove(filepath.Join(a.directory, file.Name())))
		}
	}
	return err
}
