package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"os"
	"path"
)

// A file is one of an archive.
type file struct {
	name    string
	content []byte
	mode    int64
}

func (m *maker) tarball(name string, files ...file) error {
	var compressed bytes.Buffer
	out := gzip.NewWriter(&compressed) // without a name and a time
	if err := m.tar(out, files...); err != nil {
		return err
	}
	if err := out.Close(); err != nil {
		return err
	}
	return m.write(name, compressed.Bytes())
}

func (m *maker) tar(to io.Writer, files ...file) error {
	out := tar.NewWriter(to)
	written := map[string]bool{".": true}
	for _, f := range files {
		if err := m.writeDirectories(out, path.Dir(f.name), written); err != nil {
			return err
		}
		header := &tar.Header{Name: f.name, Mode: f.mode, Size: int64(len(f.content)), ModTime: m.at, Format: tar.FormatPAX}
		if err := out.WriteHeader(header); err != nil {
			return err
		}
		if _, err := out.Write(f.content); err != nil {
			return err
		}
	}
	return out.Close()
}

// writeDirectories adds an entry for a directory and its parents. skopeo gives root any directory that has none, which
// fails for an ordinary user.
func (m *maker) writeDirectories(out *tar.Writer, directory string, written map[string]bool) error {
	if written[directory] {
		return nil
	}
	written[directory] = true
	if err := m.writeDirectories(out, path.Dir(directory), written); err != nil {
		return err
	}
	return out.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: directory + "/", Mode: 0o755, ModTime: m.at, Format: tar.FormatPAX})
}

// under are the files below a folder, by their names there. What is a link is what it leads to.
func under(folder string) (files []file, err error) {
	in := os.DirFS(folder)
	err = fs.WalkDir(in, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(in, name)
		files = append(files, file{name, content, 0o644})
		return err
	})
	return files, err
}
