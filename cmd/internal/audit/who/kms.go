package who

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/store/attribution"
)

// newKMSLine describes a change to a KMSSecret, or a Secret written from a KMS.
func (s *Search) newKMSLine(c *attribution.Change) line {
	l, e := newLine(c, s.Now), &c.Event
	done := map[string]string{"create": "created", "delete": "deleted"}[e.Verb]
	if done == "" {
		done = "changed"
	}
	if c.Effect != attribution.EffectDone {
		done = "not " + done
	}
	l.credential = ""
	l.what = fmt.Sprintf("KMSSecret %s/%s %s", printable.Word(e.ObjectRef.Namespace), printable.Word(e.ObjectRef.Name), done)
	if e.ObjectRef.Resource != "secrets" {
		return l
	}
	_, from, _ := strings.Cut(e.UserAgent, " ")
	l.what = fmt.Sprintf("Secret %s/%s %s, from %s", printable.Word(e.ObjectRef.Namespace), printable.Word(e.ObjectRef.Name), done, printable.Word(from))
	if attribution.InNamespace(cmp.Or(s.OwnNamespace, audit.DefaultNamespace)).OriginOf(e) == attribution.OriginMintlog {
		l.who, l.from, l.with, l.token = "mintlog", "-", "-", ""
	}
	return l
}
