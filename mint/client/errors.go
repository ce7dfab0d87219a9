package client

import (
	"errors"
	"io"
	"net"
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	utilnet "k8s.io/apimachinery/pkg/util/net"
)

var (
	// ErrInvalidResponse means that the server reported success with an unusable body.
	ErrInvalidResponse = errors.New("the server's response could not be read")
	// ErrSuperseded means that a later mint or revoke replaced the password.
	ErrSuperseded = errors.New("the password has changed")
	// ErrEngineUnknown means that the engine's operator does not report which password it has applied.
	ErrEngineUnknown = errors.New("the engine's state is unknown")
)

// IsTransient reports whether the same request may succeed later. It does not imply that the request had no effect.
func IsTransient(err error) bool {
	if status, ok := errors.AsType[*apierrors.StatusError](err); ok {
		switch status.ErrStatus.Code {
		case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
			return true
		}
		return apierrors.IsServerTimeout(err)
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
		return true
	}
	return utilnet.IsTimeout(err) || utilnet.IsConnectionReset(err) || utilnet.IsHTTP2ConnectionLost(err) || utilnet.IsProbableEOF(err) ||
		errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}
