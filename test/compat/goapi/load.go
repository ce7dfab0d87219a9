package goapi

import (
	"context"
	"errors"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// Load compiles the module in a directory and returns the packages that other modules may use. test/ and deploy/ are not API.
func Load(ctx context.Context, directory string) ([]*types.Package, error) {
	list := exec.CommandContext(ctx, "go", "list", "-deps", "-export", "-f", "{{.ImportPath}} {{.Export}} {{if not .DepOnly}}{{.Name}}{{end}}", "./...")
	list.Dir, list.Stderr = directory, os.Stderr
	listed, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	exports := map[string]string{}
	var public []string
	for line := range strings.Lines(string(listed)) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), " ")
		path, export, name := fields[0], fields[1], fields[2]
		exports[path] = export
		if isLibrary := name != "" && name != "main" && export != ""; isLibrary && !hasElement(path, "internal", "test", "deploy") {
			public = append(public, path)
		}
	}
	slices.Sort(public)
	compiled := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	packages := make([]*types.Package, len(public))
	failures := make([]error, len(public))
	for i, path := range public {
		packages[i], failures[i] = compiled.Import(path)
	}
	return packages, errors.Join(failures...)
}

func hasElement(path string, elements ...string) bool {
	return slices.ContainsFunc(strings.Split(path, "/"), func(e string) bool { return slices.Contains(elements, e) })
}

// nameable reports whether another module can write a type down.
func nameable(t types.Type) bool {
	switch t := t.(type) {
	case interface {
		Obj() *types.TypeName
		TypeArgs() *types.TypeList
	}:
		return visible(t.Obj()) && !slices.ContainsFunc(slices.Collect(t.TypeArgs().Types()), unnameable)
	case *types.Map:
		return nameable(t.Key()) && nameable(t.Elem())
	case interface{ Elem() types.Type }:
		return nameable(t.Elem())
	case *types.Signature:
		return nameable(t.Params()) && nameable(t.Results())
	case *types.Tuple:
		return !slices.ContainsFunc(slices.Collect(t.Variables()), func(v *types.Var) bool { return unnameable(v.Type()) })
	case *types.Struct:
		return !slices.ContainsFunc(slices.Collect(t.Fields()), hiddenMember)
	case *types.Interface:
		return !slices.ContainsFunc(slices.Collect(t.Methods()), hiddenMember)
	}
	return true
}

func unnameable(t types.Type) bool { return !nameable(t) }

func hiddenMember[M types.Object](member M) bool {
	return !member.Exported() || unnameable(member.Type())
}

func visible(name *types.TypeName) bool {
	if name.Pkg() == nil { // predeclared
		return true
	}
	return name.Exported() && !hasElement(name.Pkg().Path(), "internal")
}
