package logfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// Stdin is the path of standard input.
const Stdin = "-"

// An Input is one log.
type Input struct {
	Path string
	// InDirectory is true if the user named only its directory, so it need not be an audit log.
	InDirectory bool
}

// Expand resolves files, glob patterns and directories, the last recursively. It returns each file once.
func Expand(arguments []string) ([]Input, error) {
	e := expansion{seen: map[string]bool{}}
	for _, argument := range arguments {
		paths := []string{argument}
		if _, err := os.Stat(argument); argument != Stdin && errors.Is(err, fs.ErrNotExist) {
			if paths, _ = filepath.Glob(argument); len(paths) == 0 { // an invalid pattern matches nothing
				return nil, fmt.Errorf("%q: no such file or directory", argument)
			}
		}
		for _, path := range paths {
			if info, err := os.Stat(path); path == Stdin || err != nil || !info.IsDir() {
				e.add(Input{Path: path})
			} else if e.walk(path) == 0 {
				return nil, fmt.Errorf("%q: the directory has no files", path)
			}
		}
	}
	return e.inputs, nil
}

type expansion struct {
	inputs []Input
	seen   map[string]bool
}

func (e *expansion) add(input Input) {
	identity, _ := filepath.Abs(input.Path)
	if target, err := filepath.EvalSymlinks(identity); err == nil {
		identity = target
	}
	if identity == "" || !e.seen[identity] {
		e.seen[identity], e.inputs = true, append(e.inputs, input)
	}
}

// walk follows links to files, as /var/log/containers has them. A directory that cannot be listed becomes an input,
// so that reading it reports the error.
func (e *expansion) walk(directory string) (files int) {
	_ = filepath.WalkDir(directory+string(filepath.Separator), func(path string, _ fs.DirEntry, listErr error) error {
		if info, err := os.Stat(path); listErr != nil || errors.Is(err, fs.ErrPermission) || err == nil && info.Mode().IsRegular() {
			files++
			e.add(Input{Path: path, InDirectory: true})
		}
		return nil
	})
	return files
}
