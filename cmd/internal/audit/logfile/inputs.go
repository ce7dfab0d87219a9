package logfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Stdin is the path of standard input.
const Stdin = "-"

// An Input is one log.
type Input struct {
	Path string
	// InDirectory is true if the user named only its directory, so it need not be an audit log.
	InDirectory bool

	isStrayLink bool // its target is missing, or is a directory that is not read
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
	e.addStrayLinks()
	return e.inputs, nil
}

type expansion struct {
	inputs []Input
	seen   map[string]bool

	directories []string // that were walked, resolved
	links       []string // in them, that do not lead to a file
}

func (e *expansion) add(input Input) {
	if identity := resolve(input.Path); !e.seen[identity] {
		e.seen[identity], e.inputs = true, append(e.inputs, input)
	}
}

// walk follows links to files, as /var/log/containers has them. A directory that cannot be listed becomes an input,
// so that reading it reports the error.
func (e *expansion) walk(directory string) (files int) {
	_ = filepath.WalkDir(directory+string(filepath.Separator), func(path string, entry fs.DirEntry, listErr error) error {
		switch info, err := os.Stat(path); {
		case listErr != nil, errors.Is(err, fs.ErrPermission), err == nil && info.Mode().IsRegular():
			files++
			e.add(Input{Path: path, InDirectory: true})
		case entry.Type()&fs.ModeSymlink == 0:
		case err != nil, info.IsDir():
			e.links = append(e.links, path)
		}
		return nil
	})
	e.directories = append(e.directories, resolve(directory))
	return files
}

// resolve returns the absolute path behind any links, with a final separator.
func resolve(path string) string {
	path, _ = filepath.Abs(path)
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	return strings.TrimSuffix(path, string(filepath.Separator)) + string(filepath.Separator)
}

// addStrayLinks adds the links that lead to nothing that is read.
func (e *expansion) addStrayLinks() {
	for _, link := range e.links {
		_, err := os.Stat(link)
		isRead := err == nil && slices.ContainsFunc(e.directories, func(directory string) bool { return strings.HasPrefix(resolve(link), directory) })
		if !isRead {
			e.add(Input{Path: link, InDirectory: true, isStrayLink: true})
		}
	}
}
