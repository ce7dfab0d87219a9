package cli

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// BindOutput adds -o, which is a table for people if it is not given.
func BindOutput(flags *pflag.FlagSet, output *string) {
	*output = "table"
	flags.VarP(Text{Value: output, Check: OneOf("table", "json")}, "output", "o", "table or json")
}

// IsAddress wants host:port, or :port for all addresses. Empty is nowhere.
func IsAddress(given string) error {
	_, port, err := net.SplitHostPort(given)
	if err == nil {
		_, err = strconv.ParseUint(port, 10, 16)
	}
	return Unless(given == "" || err == nil, "must be an address such as :9404 or 127.0.0.1:9404")
}

// IsFile wants a file that can be read, or none.
func IsFile(path string) error {
	if path == "" {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	is, err := file.Stat()
	return Unless(err == nil && !is.IsDir(), "must be a file")
}

// IsFolder wants a directory, or the name of one that can be made.
func IsFolder(path string) error {
	for at := filepath.Clean(path); ; at = filepath.Dir(at) {
		is, err := os.Stat(at)
		if err == nil || at == filepath.Dir(at) {
			return Unless(err != nil || is.IsDir(), "must be a directory")
		}
		if errors.Is(err, syscall.ENOTDIR) {
			return errors.New("must be a directory")
		}
	}
}

// NoArguments is a command that takes flags alone.
func NoArguments(c *cobra.Command) *cobra.Command {
	c.Args = cobra.NoArgs
	return c
}

// DeprecateFlags hides flags and makes their use print advice on standard error.
func DeprecateFlags(flags *pflag.FlagSet, advice string, names ...string) {
	for _, name := range names {
		flag := flags.Lookup(name)
		flag.Deprecated, flag.Hidden = advice, true
	}
}
