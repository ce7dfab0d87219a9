// Package wait is how tests wait: for what they caused, never for time.
package wait

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// patience is how long what has to come may take, on a machine that is busy with much else.
const patience = 5 * time.Minute

// Until repeats a step until it succeeds. When ctx ends, after five minutes at the latest, it returns the step's last
// error.
func Until(ctx context.Context, step func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	began := time.Now()
	var cause error
	for pause := time.Millisecond; ; pause = min(2*pause, 50*time.Millisecond) {
		err := step(ctx)
		if err == nil {
			return nil
		}
		if cause == nil || ctx.Err() == nil { // a step that the deadline interrupted says less than the one before it
			cause = err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("waited %s in vain (%w): %w", time.Since(began).Round(time.Second), ctx.Err(), cause)
		case <-time.After(pause):
		}
	}
}

// For repeats a step until it succeeds, else the test ends with its last error.
func For(t testing.TB, step func() error) {
	t.Helper()
	// A test's own context ends before its cleanups, which wait as well.
	if err := Until(context.Background(), func(context.Context) error { return step() }); err != nil {
		t.Fatal(err)
	}
}

// True is For what holds or does not. What it waits for may be said, with a format and its values.
func True(t testing.TB, holds func() bool, what ...any) {
	t.Helper()
	For(t, func() error {
		switch {
		case holds():
			return nil
		case len(what) == 0:
			return errors.New("it does not hold")
		}
		return fmt.Errorf(what[0].(string), what[1:]...)
	})
}

// Equal waits until get returns what is wanted.
func Equal[T any](t testing.TB, want T, get func() T) {
	t.Helper()
	For(t, func() error {
		if got := get(); !assert.ObjectsAreEqual(want, got) {
			return fmt.Errorf("it is %v, not %v", got, want)
		}
		return nil
	})
}
