package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// Whoever waits longer for an answer goes away.
const clientPatience = 20 * time.Second

// play does what a schedule says to an application of its own.
func (h *house) play(ctx context.Context, name string, s Schedule) (*Record, error) {
	if err := h.heal(ctx); err != nil {
		return nil, fmt.Errorf("waiting for the servers: %w", err)
	}
	var credentials []string
	err := wait.Until(ctx, func(ctx context.Context) (err error) { // a kube-apiserver may just be killed
		credentials, err = h.LayApplication(ctx, sandbox.TenantAcme, name, sandbox.Users(s.Accounts)...)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("laying an application: %w", err)
	}
	planted, err := h.prepareBypasses(ctx, name, s.Bypasses)
	if err != nil {
		return nil, fmt.Errorf("preparing the bypasses: %w", err)
	}
	r := &Record{Planted: planted, Answers: make([]Answer, len(s.Requests)), Accounts: make([]Account, s.Accounts)}
	for i := range r.Accounts {
		r.Accounts[i].Credential = credentials[i]
	}
	if err := h.plantPhase(ctx, r, beforeFaults); err != nil {
		return nil, err
	}
	r.Began = time.Now()
	var all sync.WaitGroup
	for i, request := range s.Requests {
		all.Go(func() {
			time.Sleep(time.Until(r.Began.Add(request.At)))
			r.Answers[i] = h.ask(ctx, credentials[request.Account], request)
		})
	}
	suffered, failures := make([]Suffered, len(s.Faults)), make([]error, len(s.Faults))
	for i, fault := range s.Faults {
		all.Go(func() {
			time.Sleep(time.Until(r.Began.Add(fault.At)))
			suffered[i] = Suffered{Fault: fault, Credential: credentials[0], Began: time.Now()}
			failures[i] = h.suffer(ctx, &suffered[i])
		})
	}
	notPlanted := h.plantPhase(ctx, r, duringFaults)
	all.Wait()
	failures = append(failures, notPlanted, h.plantPhase(ctx, r, afterFaults))
	for _, f := range suffered {
		r.Answers, r.Violations = append(r.Answers, f.Answers...), append(r.Violations, f.Violations...)
	}
	return r, errors.Join(append(failures, ctx.Err())...)
}

// ask makes a request and notes what comes back.
func (h *house) ask(ctx context.Context, credential string, r Request) Answer {
	a := Answer{Request: r, Began: time.Now()}
	staying := clientPatience
	if r.Leaves > 0 {
		staying = r.Leaves
	}
	ctx, cancel := context.WithTimeout(ctx, staying)
	defer cancel()
	if err := h.send(ctx, credential, &a); err != nil {
		a.Code, a.Said = 0, err.Error()
	}
	a.Ended = time.Now()
	return a
}

func (h *house) send(ctx context.Context, credential string, a *Answer) error {
	path := credential + "/" + strings.ToLower(string(a.Operation)) + "?"
	if a.DryRun {
		path += "&dryRun=All"
	}
	if a.Aborted {
		path += "&timeout=1ms"
	}
	answer, err := h.Do(ctx, sandbox.Call{Person: a.Caller.Person, As: a.Caller.As, Server: a.Server, Path: path, AuditID: a.AuditID})
	if a.Code = answer.Code; err != nil || a.Code != http.StatusCreated {
		a.Said = answer.String()
		return err
	}
	var minted v1alpha1.CredentialMint // a revoke's has the same fields, but for the password
	err = json.Unmarshal(answer.Body, &minted)
	a.ID, a.Password = minted.Status.ID, minted.Status.Password
	return err
}
