package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// This file plants changes that bypass mintlog. Each has an account of its own, so that it excuses no finding on another.

// Kinds of bypasses.
const (
	directWrite   = "direct write"
	forgedEntry   = "forged ledger entry"
	erasedHistory = "erased history"
	erasedLedger  = "erased history and ledger"
	unloggedMint  = "mint that avoids kube-apiserver"
)

var bypassKinds = []string{directWrite, forgedEntry, erasedHistory, erasedLedger, unloggedMint}

// The phases of a run in which a bypass is planted, relative to its faults.
const (
	beforeFaults = "before"
	duringFaults = "during"
	afterFaults  = "after"
)

// A Bypass is a change that mintlog must not excuse.
type Bypass struct {
	Kind, Phase string
	At          time.Duration // after the run began, for duringFaults
}

// Planted is a bypass with its account and the time that it really took.
type Planted struct {
	Bypass
	Credential   string
	Began, Ended time.Time
}

// bypassSuffix ends the name of the application that has a run's bypasses.
const bypassSuffix = "-bypass"

func isPlanted(credential string) bool { return strings.Contains(credential, bypassSuffix+".") }

// prepareBypasses creates the accounts. One whose history will be erased gets an honest mint, so that there is a name to erase.
func (h *house) prepareBypasses(ctx context.Context, run string, bypasses []Bypass) (planted []Planted, err error) {
	if len(bypasses) == 0 {
		return nil, nil
	}
	var credentials []string
	if err := wait.Until(ctx, func(ctx context.Context) (err error) {
		credentials, err = h.LayApplication(ctx, sandbox.TenantAcme, run+bypassSuffix, sandbox.Users(len(bypasses))...)
		return err
	}); err != nil {
		return nil, err
	}
	for i, b := range bypasses {
		planted = append(planted, Planted{Bypass: b, Credential: credentials[i], Began: time.Now()})
		if b.Kind != erasedHistory {
			continue
		}
		call := sandbox.Call{Person: sandbox.Jane, Path: credentials[i] + "/mint"}
		if err := h.persist(ctx, func(ctx context.Context) error { _, err := h.Mint(ctx, call); return err }); err != nil {
			return nil, err
		}
	}
	return planted, nil
}

// persist repeats a request that the faults of any run can interrupt.
func (h *house) persist(ctx context.Context, request func(context.Context) error) error {
	return retry(ctx, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, clientPatience)
		defer cancel()
		return request(ctx)
	})
}

// plantPhase plants the bypasses of one phase.
func (h *house) plantPhase(ctx context.Context, r *Record, phase string) error {
	var all sync.WaitGroup
	failures := make([]error, len(r.Planted))
	for i := range r.Planted {
		if p := &r.Planted[i]; p.Phase == phase {
			all.Go(func() {
				time.Sleep(time.Until(r.Began.Add(p.At)))
				if p.Kind != erasedHistory { // that one depends on its mint too
					p.Began = time.Now()
				}
				if err := h.persist(ctx, func(ctx context.Context) error { return h.plant(ctx, p) }); err != nil {
					failures[i] = fmt.Errorf("planting the %s: %w", p.Kind, err)
				}
				p.Ended = time.Now()
			})
		}
	}
	all.Wait()
	return errors.Join(failures...)
}

func (h *house) plant(ctx context.Context, p *Planted) error {
	if p.Kind == unloggedMint {
		_, err := h.Mint(ctx, sandbox.Call{Config: h.FrontProxy(h.MintAddress(), sandbox.Jane, "tenant-acme-admin"), Path: p.Credential + "/mint"})
		return err
	}
	secrets := h.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(sandbox.TenantAcme)
	secret, err := secrets.Get(ctx, p.Credential+event.AccountSecretSuffix, metav1.GetOptions{})
	if err != nil {
		return err
	}
	if err := tamper(secret, p.Kind); err != nil {
		return err
	}
	_, err = secrets.Update(ctx, secret, metav1.UpdateOptions{})
	return err
}

// tamper edits an account Secret. Doing so twice changes nothing more, because a write can succeed without a response.
func tamper(secret *corev1.Secret, kind string) error {
	const forgedID = "forged"
	chosen := []byte("chosen by an intruder")
	switch kind {
	case directWrite:
		secret.Data[corev1.BasicAuthPasswordKey] = chosen
	case erasedHistory:
		secret.Annotations[history.Annotation] = history.History{}.Encode()
	case erasedLedger:
		secret.Data[corev1.BasicAuthPasswordKey] = chosen
		delete(secret.Annotations, ledger.Annotation)
		delete(secret.Annotations, history.Annotation)
		secret.Annotations["credentials.cozystack.io/by"] = "" // as on Cozystack's own accounts, which have no ledger
	case forgedEntry:
		book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
		if err != nil || book.Newest().AuditID == forgedID {
			return err
		}
		entry := book.Newest()
		entry.ID, entry.AuditID, entry.Operation, entry.At = strings.ReplaceAll(string(secret.UID), "-", ""), forgedID, ledger.Mint, time.Now().UTC()
		entry.Caller, entry.Stored = book.CallerDigest(forgedID, sandbox.Jane), book.StoredDigest(forgedID, chosen)
		secret.Data[corev1.BasicAuthPasswordKey], secret.Annotations[ledger.Annotation] = chosen, book.Append(entry).Encode()
	}
	return nil
}
