// Package need lets a test declare what it requires, and decides whether the test runs.
//
//	                 needs a program   the program is missing   Extended
//	go test -short   skips             skips                    skips
//	go test          runs              skips                    runs
//	make test        runs              fails                    is left to make test-all
//	make test-all    runs              fails                    runs
//
// sandbox.Open, natsserver.Start and victorialogs.Start declare their own needs. A test that uses a shared server calls
// Sandbox or Tools first, and a TestMain passes Package. A model or generator takes its size from Rounds or Exhaustive.
package need

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

const (
	// suiteVariable is "main" under "make test", "all" under the other make targets, and otherwise unset.
	suiteVariable = "MINTLOG_SUITE"
	// deferredVariable names the file in which "make test" lists the tests that it leaves to "make test-all".
	deferredVariable = "MINTLOG_DEFERRED"
)

// T is a test, a benchmark or Package.
type T interface {
	Helper()
	Name() string
	Skip(...any)
	Fatal(...any)
}

// Package stands for all tests of a package in its TestMain.
var Package T = wholePackage{}

type wholePackage struct{}

func (wholePackage) Helper()      {}
func (wholePackage) Name() string { return "" }

func (wholePackage) Skip(reason ...any) {
	fmt.Println("SKIP: every test of this package:", fmt.Sprint(reason...))
	os.Exit(0)
}

func (wholePackage) Fatal(reason ...any) {
	fmt.Println("FAIL:", fmt.Sprint(reason...))
	os.Exit(1)
}

// Time declares that a test takes too long for -short.
func Time(t T) {
	t.Helper()
	if isShort() {
		t.Skip("too slow for -short")
	}
}

// Extended declares that a test belongs to "make test-all".
func Extended(t T) {
	t.Helper()
	if !Exhaustive(t) {
		t.Skip(`belongs to "make test-all"`)
	}
}

// Exhaustive reports whether a test should run at the depth of "make test-all". If not, the test runs a shallow version.
func Exhaustive(t T) bool {
	t.Helper()
	if os.Getenv(suiteVariable) != "main" {
		return !isShort()
	}
	if err := listAsDeferred(t); err != nil {
		t.Fatal(err)
	}
	return false
}

// Rounds returns the size of a generated test.
func Rounds(short, full int) int {
	if isShort() {
		return short
	}
	return full
}

// listAsDeferred appends the package's directory, a tab and the top-level test's name, which is empty for Package.
func listAsDeferred(t T) error {
	list, err := os.OpenFile(os.Getenv(deferredVariable), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return fmt.Errorf("%s must name a file: %w", deferredVariable, err)
	}
	name, _, _ := strings.Cut(t.Name(), "/")
	_, err = fmt.Fprintf(list, "%s\t%s\n", packageDirectory, name)
	return errors.Join(err, list.Close())
}

// packageDirectory is read before a test can change the working directory.
var packageDirectory, _ = os.Getwd()

// missing ends a test that lacks something. Under make, that is a failure.
func missing(t T, reason string) {
	t.Helper()
	if os.Getenv(suiteVariable) != "" {
		t.Fatal(reason)
	}
	t.Skip(reason)
}

func isShort() bool {
	if !flag.Parsed() { // in TestMain
		flag.Parse()
	}
	return testing.Short()
}
