package kms

import (
	"cmp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/kms/wire"
)

// The Encrypted condition and its reasons.
const (
	conditionEncrypted = "Encrypted"
	reasonTLS          = "TLS"
	reasonUnencrypted  = "Unencrypted"
)

const howToEnableTLS = "To use TLS, add ca.crt to the Secret that credentialsRef names."

// encryption is the Encrypted condition of a KMSSecret that connects with these credentials.
func (o *Operator) encryption(k *KMSSecret, h *host, who wire.Credentials) *metav1.Condition {
	c := &metav1.Condition{Type: conditionEncrypted, ObservedGeneration: k.Generation, Message: "The connection to the KMS at " + h.address}
	if who.TLS != nil {
		c.Status, c.Reason = metav1.ConditionTrue, reasonTLS
		c.Message += " uses TLS."
		return c
	}
	c.Status, c.Reason = metav1.ConditionFalse, reasonUnencrypted
	c.Message += " is unencrypted"
	if o.impliesTLS(k) {
		c.Message += ", although its address begins with https://"
	}
	c.Message += ".\n" + howToEnableTLS
	return c
}

// impliesTLS reports whether the KMS address leads a reader to expect TLS.
func (o *Operator) impliesTLS(k *KMSSecret) bool {
	return strings.HasPrefix(cmp.Or(k.Spec.HostAPI, o.Host), "https://")
}
