// This file reads YAML and JSON manifests as kubectl does, within bounded time and memory. Errors give a line and
// never quote the input, which may hold passwords.

package admin

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/ingest/textfile"
)

const (
	maxFileBytes = 32 << 20
	// maxDocumentBytes is kube-apiserver's limit for a request. It applies before and after aliases are expanded.
	maxDocumentBytes = 3 << 20
	maxDepth         = 100
)

var errTooLarge = fmt.Errorf("must be at most %d MiB, with aliases expanded", maxDocumentBytes>>20)

// A Document is a non-empty document of a file, or the reason why it cannot be read.
type Document struct {
	Number int // from 1
	Object map[string]any
	Err    error
}

// ReadYAML calls each with every non-empty document. Whole numbers are int64, as in objects from the API server.
func ReadYAML(r io.Reader, each func(Document)) error {
	content, err := textfile.ReadAll(r, maxFileBytes)
	if err != nil {
		return err
	}
	var start, end, lines, linesBefore, number, expanded int
	flush := func() {
		if start == end || expanded > maxFileBytes {
			return
		}
		number++
		object, size, err := decode(content[start:end], linesBefore)
		if expanded += size; object != nil || err != nil {
			each(Document{Number: number, Object: object, Err: err})
		}
		start, linesBefore = end, lines
	}
	for line := range bytes.Lines(content) {
		if rest, ok := bytes.CutPrefix(line, []byte("---")); ok && (len(rest) == 0 || rest[0] <= ' ') {
			flush()
		}
		end, lines = end+len(line), lines+1
	}
	if flush(); expanded > maxFileBytes {
		return fmt.Errorf("must be at most %d MiB, with aliases expanded", maxFileBytes>>20)
	}
	return nil
}

func decode(text []byte, linesBefore int) (object map[string]any, size int, err error) {
	if len(text) > maxDocumentBytes {
		return nil, 0, errTooLarge
	}
	var root yamlv3.Node
	decoder := yamlv3.NewDecoder(bytes.NewReader(text))
	if err := decoder.Decode(&root); errors.Is(err, io.EOF) {
		return nil, 0, nil
	} else if err != nil {
		return nil, 0, syntaxError(err, linesBefore)
	}
	if !errors.Is(decoder.Decode(&yamlv3.Node{}), io.EOF) {
		return nil, 0, errors.New(`documents must be separated by a line with "---"`)
	}
	w := walker{linesBefore: linesBefore}
	if err := w.walk(&root, 0); err != nil {
		return nil, w.size, err
	}
	// Not the strict variant: it rejects a key that overrides a merged one.
	converted, err := yaml.YAMLToJSON(text)
	if err != nil {
		return nil, w.size, errors.New("must contain only keys and values that JSON can represent")
	}
	if utiljson.Unmarshal(converted, &object) != nil {
		return nil, w.size, errors.New("must be an object")
	}
	return object, w.size, nil
}

// syntaxError rebases the parser's line number on the file. The parser quotes input only for anchors.
func syntaxError(err error, linesBefore int) error {
	problem, line := strings.TrimPrefix(err.Error(), "yaml: "), 1
	if strings.Contains(problem, "anchor") {
		return errors.New(`an alias must refer to an earlier anchor; quote values that start with "*" or "&"`)
	}
	if _, err := fmt.Sscanf(problem, "line %d:", &line); err == nil {
		_, problem, _ = strings.Cut(problem, ": ")
	}
	return fmt.Errorf("line %d: %s", linesBefore+line, problem)
}

// A walker measures a document as if its aliases were expanded, and finds duplicate keys.
type walker struct{ linesBefore, size int }

func (w *walker) walk(n *yamlv3.Node, depth int) error {
	if n.Kind == yamlv3.AliasNode {
		n = n.Alias
	}
	if w.size += len(n.Value) + 1; w.size > maxDocumentBytes {
		return errTooLarge
	}
	if depth > maxDepth {
		return fmt.Errorf("line %d: must be nested at most %d levels deep", w.linesBefore+n.Line, maxDepth)
	}
	keys := map[string]bool{}
	for i, child := range n.Content {
		if n.Kind == yamlv3.MappingNode && i%2 == 0 && child.Value != "<<" {
			if keys[child.Value] {
				return fmt.Errorf("line %d: duplicate key", w.linesBefore+child.Line)
			}
			keys[child.Value] = true
		}
		if err := w.walk(child, depth+1); err != nil {
			return err
		}
	}
	return nil
}
