package sandbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// Command is a program of bin/ as a person runs it.
func (s *Sandbox) Command(ctx context.Context, person, program string, arguments ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, s.binary(program), arguments...)
	command.Dir, command.Env = s.root, s.Environment(person)
	return command
}

// Environment is that of a person's shell, which knows the sandbox and no other cluster.
func (s *Sandbox) Environment(person string) []string {
	return append(slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "KUBE") }),
		"PATH="+filepath.Join(s.root, "bin")+string(os.PathListSeparator)+os.Getenv("PATH"), "HOME="+s.path("home"),
		"KUBECONFIG="+s.Kubeconfig(person, 0), "MINTLOG_VICTORIALOGS="+s.VictoriaLogsURL())
}

// Output is what a program prints when a person runs it. Its error has what it complains of.
func (s *Sandbox) Output(ctx context.Context, person, program string, arguments ...string) (string, error) {
	command := s.Command(ctx, person, program, arguments...)
	var complaint bytes.Buffer
	command.Stderr = &complaint
	out, err := command.Output()
	if err != nil {
		err = fmt.Errorf("%s %s (run \"make tools\" if it is missing): %w: %s", program, strings.Join(arguments, " "), err, bytes.TrimSpace(complaint.Bytes()))
	}
	return string(out), err
}

// Holding are the files of the sandbox that hold one of the words, among them one with all that VictoriaLogs returns, whose own
// files are compressed.
func (s *Sandbox) Holding(ctx context.Context, words ...string) ([]string, error) {
	response, err := http.PostForm(s.VictoriaLogsURL()+"/select/logsql/query", url.Values{"query": {"_time:1d"}})
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	archived, err := os.Create(s.path("archived.json"))
	if err != nil {
		return nil, err
	}
	_, err = io.Copy(archived, response.Body)
	if err := errors.Join(err, archived.Close()); err != nil {
		return nil, err
	}
	return Holding(ctx, s.directory, words...)
}

// Holding are the files below a folder that hold one of the words. Files may come and go meanwhile.
func Holding(ctx context.Context, folder string, words ...string) ([]string, error) {
	grep := exec.CommandContext(ctx, "grep", "-rlasF", "--file=-", folder)
	grep.Env = []string{"LC_ALL=C"}
	grep.Stdin = strings.NewReader(strings.Join(words, "\n")) // no list of processes shows them
	out, err := grep.Output()
	var exit *exec.ExitError
	if errors.As(err, &exit) { // nothing is found, or a file was gone
		err = nil
	}
	return strings.Fields(string(out)), err
}
