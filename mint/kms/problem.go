package kms

import (
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/mint/kms/wire"
)

// The reasons of the condition Ready.
const (
	reasonSynced          = "Synced"
	reasonNotGranted      = "NotGranted"
	reasonHostNotAllowed  = "HostNotAllowed"
	reasonScopeNotAllowed = "ScopeNotAllowed"
	reasonTLSRequired     = "TLSRequired"
	reasonUnreachable     = "Unreachable"
	reasonForbidden       = "Forbidden"
	reasonNewerProtocol   = "NewerProtocol"
	reasonReadIncomplete  = "ReadIncomplete"
	reasonKeyMissing      = "KeyMissing"
	reasonScopeEmpty      = "ScopeEmpty"
	reasonInvalidKey      = "InvalidKey"
	reasonTooLarge        = "TooLarge"
	reasonTargetNotOurs   = "TargetNotOurs"
	reasonTargetImmutable = "TargetImmutable"
	reasonTypeDiffers     = "TypeDiffers"
)

// A problem is why a Secret is not in step, and what to do about it.
type problem struct{ reason, message string }

func (p *problem) Error() string { return p.reason }

func because(reason, format string, args ...any) error {
	return &problem{reason, fmt.Sprintf(format, args...)}
}

// unread is what an error of the KMS comes to.
func unread(h *host, reason string, err error) error {
	switch {
	case errors.Is(err, wire.ErrNewer):
		return because(reasonNewerProtocol, "The KMS at %s uses a later generation of the ZAP protocol. Current Lux KMS requires signed envelopes, which mintlog does not support.\n"+
			"Use a KMS that accepts first-generation, unsigned requests.", h.address)
	case errors.Is(err, wire.ErrForbidden):
		return because(reasonForbidden, "The KMS at %s denied access.\nAuthorize this client in the KMS, or correct the Secret that credentialsRef names.", h.address)
	case reason == reasonUnreachable:
		return because(reason, "Cannot connect to the KMS at %s: %v.\nThe Secret is unchanged; mintlog will retry.", h.address, err)
	}
	return because(reason, "The read from the KMS at %s was incomplete: %v.\nThe Secret is unchanged; mintlog will retry.", h.address, err)
}

// refused is what an error of kube-apiserver comes to. Its own words are left out: they may quote what a Secret holds.
func (o *Operator) refused(k *KMSSecret, err error) error {
	if apierrors.IsForbidden(err) {
		return because(reasonNotGranted, "mintlog has no permission to use this KMSSecret's Secrets. To grant it, run:\n%s", o.grantCommand(k))
	}
	if reason := apierrors.ReasonForError(err); reason != "" {
		return fmt.Errorf("kube-apiserver returned %s", reason)
	}
	return fmt.Errorf("call kube-apiserver: %w", err)
}

// grantCommand is what lets the operator use a KMSSecret's Secrets.
func (o *Operator) grantCommand(k *KMSSecret) string {
	command := fmt.Sprintf("mintlog kms grant --namespace %s %s", k.Namespace, k.Name)
	if o.ServiceAccount != DefaultServiceAccount {
		command += " --service-account " + o.ServiceAccount
	}
	return command
}
