package plugin

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	api "github.com/mintlog/mintlog/mint/client"
)

// Exit codes; exitCodes is their documentation.
const (
	exitOK = iota
	exitOther
	exitUsage
	exitRefused
	exitNotFound
	exitConflict
	exitLater
	exitTime
	exitListed
)

// A failure is an error, the exit code it stands for, and what to do about it.
type failure struct {
	err  error
	code int
	hint string
}

func (f *failure) Error() string { return f.err.Error() }
func (f *failure) Unwrap() error { return f.err }

// print writes the error and the hint. A server chose parts of the error, so that none of it reaches a terminal as it
// is; what cobra says of a command line may have several lines.
func (f *failure) print(w io.Writer) {
	text := f.err.Error()
	lines := []string{text}
	if f.code == exitUsage {
		lines = strings.Split(strings.TrimSpace(text), "\n")
	}
	prefix := "error: "
	var status *apierrors.StatusError
	if errors.As(f.err, &status) {
		prefix = fmt.Sprintf("Error from server (%s): ", printable.Escape(string(status.ErrStatus.Reason)))
	}
	for _, line := range lines {
		fmt.Fprintf(w, "%s%s\n", prefix, printable.Escape(line))
		prefix = ""
	}
	if f.hint != "" {
		fmt.Fprintln(w, f.hint)
	}
}

func usage(format string, args ...any) *failure {
	return &failure{
		err:  fmt.Errorf(format, args...),
		code: exitUsage,
		hint: "See --help.",
	}
}

func other(hint, format string, args ...any) *failure {
	return &failure{err: fmt.Errorf(format, args...), code: exitOther, hint: hint}
}

// written is the failure of writing on standard output, nil if there was none.
func written(err error) error {
	if err == nil {
		return nil
	}
	return other("", "writing to standard output: %w", err)
}

// A call is what was asked of the server: what an error is explained by.
type call struct {
	namespace   string
	credential  string // empty: the list
	subresource string // empty: a read
	conditional bool   // with preconditions
	dryRun      bool

	clusterFlags string // appended to suggested commands
}

func (c call) changes() bool { return c.subresource != "" && !c.dryRun }

// kubectl formats a suggested command for the same cluster.
func (c call) kubectl(words ...string) string {
	return "kubectl " + cli.Suggest(nil, words...) + c.clusterFlags
}

// command formats a suggested plugin command for the same cluster and namespace.
func (c call) command(words ...string) string {
	return c.kubectl(slices.Concat([]string{"credentials"}, words, []string{"-n", c.namespace})...)
}

// history is the command that shows what happened to the credential.
func (c call) history() string { return c.command("history", c.credential) }

// failed explains what came back instead of an answer.
func (c call) failed(err error) *failure {
	f := &failure{err: err, code: exitOther}
	switch {
	case apierrors.IsForbidden(err):
		f.code, f.hint = exitRefused, c.forbidden(err)
	case apierrors.IsUnauthorized(err):
		f.hint = "Authentication failed: log in again, or choose another --context."
	case isNotServed(err):
		f.code = exitNotFound
		f.hint = "This cluster does not serve credentials.credentials.cozystack.io/v1alpha1. Check: " + c.kubectl("get", "apiservices")
	case apierrors.IsNotFound(err):
		f.code = exitNotFound
		f.hint = "List credentials: " + c.command("list")
	case apierrors.IsBadRequest(err) && apierrors.HasStatusCause(err, metav1.CauseTypeUnexpectedServerResponse), isNoAPIServer(err):
		f.hint = "The endpoint is not the API server of this kubeconfig. Check: " + c.kubectl("config", "view", "--minify")
	case apierrors.IsConflict(err), apierrors.IsAlreadyExists(err):
		f.code, f.hint = exitConflict, c.conflict()
	case errors.Is(err, api.ErrSuperseded):
		f.code, f.hint = exitConflict, "See "+c.history()
	case api.IsTransient(err):
		f.code, f.hint = exitLater, c.later(err)
	case c.changes() && isUnknown(err):
		f.hint = c.unknown()
	}
	return f
}

func (c call) forbidden(err error) string {
	switch {
	case strings.Contains(err.Error(), "cannot impersonate"):
		return "Impersonation is not allowed: omit --as, or ask a cluster administrator for the impersonate verb."
	case isNotEnrolled(err):
		return "If " + printable.Name(c.namespace) + " is the right namespace, ask a platform administrator to enroll it."
	case namedaccess.IsNotGranted(err.Error()), strings.Contains(err.Error(), "strict attribution requires"), strings.Contains(err.Error(), "did not admit"):
		return "" // the message has the fix, and the caller lacks nothing
	case c.subresource != "":
		return fmt.Sprintf("You need create on credentials/%s in %s.\nCheck: %s", c.subresource, printable.Name(c.namespace),
			c.kubectl("auth", "can-i", "create", qualifiedResource, "--subresource="+c.subresource, "-n", c.namespace))
	default:
		return fmt.Sprintf("You need get and list on credentials in %s.\nCheck: %s", printable.Name(c.namespace),
			c.kubectl("auth", "can-i", "list", qualifiedResource, "-n", c.namespace))
	}
}

const qualifiedResource = v1alpha1.CredentialResource + "." + v1alpha1.GroupName

func (c call) conflict() string {
	if c.conditional {
		return "Nothing was changed. To proceed, repeat with --if-id set to the newest ID in: " + c.history()
	}
	return "Nothing was changed. Another change may have come first; see " + c.history()
}

func (c call) later(err error) string {
	// Too many requests are turned away at the door, and without a connection nothing was asked.
	switch {
	case isUnreachable(err):
		return "No request was sent. Check the connection: " + c.kubectl("get", "--raw", "/version")
	case !c.changes() || apierrors.IsTooManyRequests(err):
		return "Try again in a moment."
	}
	return c.unknown()
}

// unknown is for an error that does not say whether the password was changed. The command has sent its request once.
func (c call) unknown() string {
	loss := ""
	if c.subresource == "mint" {
		loss = ", whose password would be lost"
	}
	return "Unless the server says that nothing was written, the password may have changed. The request was not retried.\n" +
		"Before you " + c.subresource + " again, check for a new entry" + loss + ": " + c.history()
}

// isNotServed tells an unknown API from an unknown object. kube-apiserver responds with plain text, or since 1.38 with a
// Status that names no object.
func isNotServed(err error) bool {
	status, isStatus := errors.AsType[*apierrors.StatusError](err)
	if !isStatus || !apierrors.IsNotFound(err) {
		return false
	}
	details := status.ErrStatus.Details
	namesNothing := details == nil || details.Name+details.Kind == ""
	return namesNothing || apierrors.HasStatusCause(err, metav1.CauseTypeUnexpectedServerResponse)
}

// isNotEnrolled tells the mint server's refusal of a whole namespace from one of RBAC's.
func isNotEnrolled(err error) bool { return strings.Contains(err.Error(), "not enrolled") }

// isUnreachable reports whether no connection came about.
func isUnreachable(err error) bool {
	var of *net.OpError
	return errors.As(err, &of) && of.Op == "dial"
}

// isNoAPIServer reports whether whoever answered showed no certificate that this kubeconfig trusts, or speaks no TLS.
func isNoAPIServer(err error) bool {
	var certificate *tls.CertificateVerificationError
	var record tls.RecordHeaderError
	return errors.As(err, &certificate) || errors.As(err, &record) || errors.Is(err, http.ErrSchemeMismatch)
}

// isUnknown reports whether the request may have taken effect, apart from what IsTransient says of it.
func isUnknown(err error) bool {
	return errors.Is(err, context.Canceled) || errors.Is(err, api.ErrInvalidResponse) || statusCode(err) >= http.StatusInternalServerError
}

func statusCode(err error) int {
	var status *apierrors.StatusError
	if errors.As(err, &status) {
		return int(status.ErrStatus.Code)
	}
	return 0
}
