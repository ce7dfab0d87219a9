package main

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/cmd/internal/cli"
)

// text and span are local types, so that their literals need no field names.
type (
	text cli.Text
	span cli.Duration
)

func (t text) Set(given string) error { return cli.Text(t).Set(given) }
func (t text) String() string         { return cli.Text(t).String() }
func (t text) Type() string           { return cli.Text(t).Type() }
func (s span) Set(given string) error { return cli.Duration(s).Set(given) }
func (s span) String() string         { return cli.Duration(s).String() }
func (s span) Type() string           { return cli.Duration(s).Type() }

var oneOf, unless = cli.OneOf, cli.Unless

// bindOutput adds -o, which is a table for people if it is not given.
func bindOutput(flags *pflag.FlagSet, output *string) {
	*output = "table"
	flags.VarP(text{output, oneOf("table", "json")}, "output", "o", "table or json")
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
