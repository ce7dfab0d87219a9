package main

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
)

// A search is one run of the who command.
type search struct {
	*whoFlags
	source        changeSource
	archived      *archive.Archive // nil with --log
	mintlog       *installation
	trustedKeys   []ed25519.PublicKey
	gaps          []gap.Gap
	in            io.Reader
	out, progress io.Writer
	width         int // of out, in columns; 0 if it is not a terminal
	now           time.Time

	lines  []line          // of the table, which is printed at the end
	undone map[string]bool // by namespace: the newest change that set a password was undone
	warned map[string]bool
}

// errEnough ends a listing early.
var errEnough = errors.New("enough changes listed")

// warn prints a message to stderr, once.
func (s *search) warn(format string, a ...any) {
	if s.warned == nil {
		s.warned = map[string]bool{}
	}
	if message := fmt.Sprintf(format, a...); !s.warned[message] {
		s.warned[message] = true
		fmt.Fprintln(s.progress, message)
	}
}

func (s *search) warnOfGaps(q archive.Query) {
	for _, g := range attribution.OpenGaps(s.gaps, q.Start, q.End) {
		s.warn("Changes may be missing because of an open gap: %s", describeGap(g))
	}
}

// eachChange calls handle with the changes that the flags select, newest first.
func (s *search) eachChange(ctx context.Context, q archive.Query, handle func(*attribution.Change) error) error {
	o := archive.ChangeOptions{Own: s.identities(), Keys: s.trustedKeys, JoinOptions: attribution.JoinOptions{
		Now: s.now, Deadline: s.deadline, Gaps: s.gaps, Wanted: s.wantsSender, Account: s.accountLookup(ctx),
	}}
	var known *archive.Index
	return s.source.ListChanges(ctx, q, o, func(c *attribution.Change) error {
		if !s.wantsChange(c) {
			return nil
		}
		if s.credential != "" && c.Event.IsCollectionDelete() { // it matches any name, in any namespace
			if known == nil {
				index, err := s.source.Index(ctx, archive.Query{Namespace: s.namespace, Credential: s.credential})
				if err != nil {
					return err
				}
				known = &index
			}
			if !slices.Contains(known.Namespaces, c.Event.ObjectRef.Namespace) && c.Event.ObjectRef.Namespace != s.namespace {
				return nil
			}
		}
		return handle(c)
	})
}

func (s *search) wantsSender(e *event.Event) bool {
	return (s.by == "" || attribution.ActorOf(e).Is(s.by)) && (s.token == "" || attribution.HasToken(e, s.token))
}

func (s *search) wantsChange(c *attribution.Change) bool {
	return s.denied == (c.Effect == attribution.EffectRefused) && c.Effect != attribution.EffectDryRun && c.Effect != attribution.EffectMissed &&
		(s.by == "" || c.Class.Kind() != attribution.KindCommit) &&
		(len(s.operations) == 0 || slices.Contains(s.operations, strings.ToLower(c.What())))
}

// show prints a change, or adds it to the table.
func (s *search) show(c *attribution.Change) error {
	if len(s.logs) > 0 && c.Effect == attribution.EffectFailed {
		s.warn(`"failed" means that these files have no matching Secret write by mintlog. Include the logs of every kube-apiserver, and check --own-user.`)
	}
	if c.Contradicted {
		s.warn("Ignored unsigned rows that contradict signed ones. The archive may have been tampered with; run mintlog verify%s", s.kubernetes.arguments())
	}
	if s.output != "table" {
		a := newAnswer(c)
		if s.kms {
			a.Credential = c.Event.ObjectRef.Resource + "/" + c.Event.ObjectRef.Name
		}
		if s.output == "csv" {
			return writeCSVRow(s.out, a.csvCells())
		}
		return printable.WriteJSON(s.out, a, "")
	}
	l := newLine(c, s.now)
	if s.kms {
		l = s.newKMSLine(c)
	}
	if c.Signature == attribution.Unsigned {
		l.what += unsignedMark
	}
	s.lines = append(s.lines, l)
	return nil
}

// list shows changes until enough returns true for one, and returns their namespaces.
func (s *search) list(ctx context.Context, q archive.Query, enough func(*attribution.Change) bool) (namespaces []string, err error) {
	s.undone = map[string]bool{}
	err = s.eachChange(ctx, q, func(c *attribution.Change) error {
		namespace, _ := c.Event.Account()
		if !slices.Contains(namespaces, namespace) {
			namespaces = append(namespaces, namespace)
		}
		if _, seen := s.undone[namespace]; !seen && c.Class.IsRequest() && !c.PasswordUnchanged() {
			s.undone[namespace] = c.Effect == attribution.EffectUndone
		}
		if err := s.show(c); err != nil || !enough(c) {
			return err
		}
		return errEnough
	})
	if errors.Is(err, errEnough) {
		err = nil
	}
	return namespaces, err
}

// answer lists the changes. An unfiltered table of one credential ends with its current state.
func (s *search) answer(ctx context.Context, q archive.Query) error {
	s.warnOfGaps(q)
	if err := s.writeHeader(); err != nil {
		return err
	}
	count := 0
	namespaces, err := s.list(ctx, q, func(*attribution.Change) bool { count++; return count == s.limit })
	withState := s.credential != "" && s.output == "table" && s.by == "" && s.token == "" && !s.denied && s.until == "" && len(s.operations) == 0
	if err == nil && count == 0 {
		fmt.Fprintln(s.progress, s.nothing(q))
		if withState {
			q.Start = time.Time{}
			s.warnOfGaps(q)
			namespaces, err = s.list(ctx, q, func(c *attribution.Change) bool { return !c.PasswordUnchanged() })
			if len(namespaces) > 0 {
				fmt.Fprintln(s.progress, "The last change before:")
			}
		}
	}
	if err != nil {
		return err
	}
	if len(namespaces) == 0 && !s.kms {
		return s.explainEmpty(ctx, q)
	}
	text := table(s.lines, s.width)
	for _, namespace := range namespaces {
		if withState {
			text += s.currentState(ctx, namespace) + "\n"
		}
	}
	if s.kms && s.output == "table" {
		text += "This log does not show who changed a value inside the KMS. Check the KMS's own audit log.\n"
	}
	_, err = io.WriteString(s.out, text)
	return err
}

// nothing is the message for an empty result.
func (s *search) nothing(q archive.Query) string {
	subject := "Nothing"
	if len(attribution.OpenGaps(s.gaps, q.Start, q.End)) > 0 {
		subject = "Outside the gaps, nothing"
	}
	switch {
	case q.Start.IsZero() && q.End.IsZero():
		return subject + " found."
	case q.Start.IsZero():
		return fmt.Sprintf("%s before %s.", subject, when(q.End, s.now))
	case q.End.IsZero():
		return fmt.Sprintf("%s since %s.", subject, when(q.Start, s.now))
	}
	return fmt.Sprintf("%s between %s and %s.", subject, when(q.Start, s.now), when(q.End, s.now))
}

// explainEmpty looks for a mistyped name. An unknown credential is an error; a user or namespace may just be idle.
func (s *search) explainEmpty(ctx context.Context, q archive.Query) error {
	if s.by != "" || s.namespace != "" {
		index, err := s.source.Index(ctx, archive.Query{Start: q.Start, End: q.End})
		if err != nil {
			return err
		}
		if hint := similarName(s.by, index.Users); hint != "" {
			s.warn("No requests by %s%s", printable.Word(s.by), hint)
		}
		if hint := similarName(s.namespace, index.Namespaces); hint != "" {
			s.warn("No requests in the namespace %s%s", printable.Word(s.namespace), hint)
		}
	}
	if s.credential == "" || s.allowUnknown {
		return nil
	}
	index, err := s.source.Index(ctx, archive.Query{Namespace: s.namespace})
	if err != nil || slices.Contains(index.Credentials, s.credential) {
		return err
	}
	problem := "the audit log has no credential " + s.credential
	if s.namespace != "" {
		problem += " in " + s.namespace
	}
	if s.namespace != "" && s.mintlog.cluster != nil {
		if c, err := s.mintlog.credential(ctx, s.namespace, s.credential); err == nil && c != nil { // its events have expired
			if s.output == "table" {
				_, err = fmt.Fprintln(s.out, s.currentState(ctx, s.namespace))
			}
			return err
		}
	}
	return errors.New(problem + similarName(s.credential, index.Credentials))
}

// similarName returns a suggestion to append to a message, or "" if the name is known or none resembles it.
func similarName(name string, known []string) string {
	if near := printable.Near(name, known); name != "" && near != "" && !slices.Contains(known, name) {
		return "; is it " + printable.Escape(near) + "?"
	}
	return ""
}
