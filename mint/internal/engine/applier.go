package engine

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/mintlog/mintlog/internal/accountset"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/ledger"
)

// applierReport reads the status of an AccountSet. A report on any other password than the newest says nothing about it.
func applierReport(set map[string]any, release, account string, newest ledger.Entry) Report {
	password := accountset.FromUnstructured(&unstructured.Unstructured{Object: set}).Status.Passwords[account]
	if password.ID != newest.ID {
		return Report{State: v1alpha1.EnginePending,
			Message: fmt.Sprintf("the applier has not set the password yet; if this lasts, check that deployment/%s-applier runs and lists this account", release)}
	}
	if !password.Applied {
		return Report{State: v1alpha1.EngineFailed, Message: "the applier could not set the password, and keeps trying: " + password.Error}
	}
	var notes []string
	if password.RepairedAt != "" {
		notes = append(notes, fmt.Sprintf("the database held another password at %s, and the applier has set this one again", password.RepairedAt))
	}
	if password.Unverifiable {
		notes = append(notes, "the server does not show which password it holds, so the applier sets this one again at each check")
	}
	if password.Error != "" {
		notes = append(notes, "the applier has set the password, but its last check failed: "+password.Error)
	}
	return Report{State: v1alpha1.EngineApplied, Message: strings.Join(notes, "; ")}
}
