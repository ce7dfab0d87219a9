package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/util/validation"
)

// A text is a flag that takes what its check lets pass. pflag names the flag in the error, and quotes what was given: no
// flag whose value may hold a password is one.
type text struct {
	value *string
	check func(string) error
}

func (t text) Set(given string) error {
	*t.value = given
	return t.check(given)
}

func (t text) String() string { return *t.value }
func (t text) Type() string   { return "string" }

// oneOf wants one of some words.
func oneOf(words ...string) func(string) error {
	return func(given string) error {
		return unless(slices.Contains(words, given), "must be "+strings.Join(words, " or "))
	}
}

// bindOutput adds -o, which is a table for people if it is not given.
func bindOutput(flags *pflag.FlagSet, output *string) {
	*output = "table"
	flags.VarP(text{output, oneOf("table", "json")}, "output", "o", "table or json")
}

// A span is a flag for a duration that has a least.
type span struct {
	value *time.Duration
	least time.Duration
}

func (s span) Set(given string) (err error) {
	if *s.value, err = time.ParseDuration(given); err == nil && *s.value < s.least {
		err = fmt.Errorf("must be at least %s", s.least)
	}
	return err
}

func (s span) String() string { return s.value.String() }
func (s span) Type() string   { return "duration" }

func unless(right bool, is string) error {
	if right {
		return nil
	}
	return errors.New(is)
}

func notEmpty(given string) error {
	return unless(given != "", "must not be empty; omit the flag to select all")
}

// isAddress wants host:port, or :port for all addresses. Empty is nowhere.
func isAddress(given string) error {
	_, port, err := net.SplitHostPort(given)
	if err == nil {
		_, err = strconv.ParseUint(port, 10, 16)
	}
	return unless(given == "" || err == nil, "must be an address such as :9404 or 127.0.0.1:9404")
}

// isHost wants an IP address, or a name that may resolve to one.
func isHost(given string) error {
	return unless(net.ParseIP(given) != nil || len(validation.IsDNS1123Subdomain(given)) == 0, "must be an IP address of this machine, such as 0.0.0.0")
}

func isNamespace(given string) error {
	return unless(len(validation.IsDNS1123Label(given)) == 0, "must be the name of a namespace")
}

func isServiceAccount(given string) error {
	return unless(len(validation.IsDNS1123Subdomain(given)) == 0, "must be the name of a ServiceAccount")
}

// isFile wants a file that can be read, or none.
func isFile(path string) error {
	if path == "" {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	is, err := file.Stat()
	return unless(err == nil && !is.IsDir(), "must be a file")
}

// isFolder wants a directory, or the name of one that can be made.
func isFolder(path string) error {
	for at := filepath.Clean(path); ; at = filepath.Dir(at) {
		is, err := os.Stat(at)
		if err == nil || at == filepath.Dir(at) {
			return unless(err != nil || is.IsDir(), "must be a directory")
		}
		if errors.Is(err, syscall.ENOTDIR) {
			return errors.New("must be a directory")
		}
	}
}
