package history

import (
	"slices"
	"strings"
)

// Messages of the findings that the projector stores. Those that end in "Advice" follow a sentence with the details.
const (
	SkewedMessage = "The audit event's time does not match the ledger's, so the operation is not attributed. " +
		"Compare the clocks of the kube-apiservers and the mint servers; if they agree, the audit ID was reused."
	MismatchMessage = "The audit log records a different user for this operation than the mint server saw. " +
		"The request bypassed kube-apiserver, or the ledger was modified."
	RestoredMessage = "This operation was committed to a Secret that has since been replaced by a copy, for example from a backup. " +
		"The password is the one in the copy."
	UncommittedAdvice = "The Secret was restored to an earlier state, or the response did not come from the mint server."
	ConflictAdvice    = "Both are in the archive at the time of the operation."
)

// earlierWording maps the messages that releases before 0.3.0 stored to the current ones.
var earlierWording = strings.NewReplacer(
	"The audit log has this operation at a time that does not fit the ledger's, so nobody is named. "+
		"Compare the clocks of the kube-apiservers and the mint servers; if they agree, the audit id was used twice.", SkewedMessage,
	"The audit log has this operation under another user than the one that the mint server saw. "+
		"Its request did not come through kube-apiserver as logged, or the ledger was written by another hand.", MismatchMessage,
	"The audit log has this operation committed to a Secret that is no more; this one was put in its place with the same ledger, "+
		"as from a backup. The password is the one of then.", RestoredMessage,
	"The Secret was restored to an earlier state, or something else than the mint server answered.", UncommittedAdvice,
	"The archive has both under the operation's time.", ConflictAdvice,
)

// Reworded returns the history with the findings of earlier releases in the current wording.
func (h History) Reworded() History {
	h.Findings = slices.Clone(h.Findings)
	for i := range h.Findings {
		h.Findings[i].Message = earlierWording.Replace(h.Findings[i].Message)
	}
	return h
}
