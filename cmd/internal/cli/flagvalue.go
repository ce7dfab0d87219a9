package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Text is a string flag that accepts what Check accepts. pflag's error quotes the value, so it must not hold a password.
type Text struct {
	Value *string
	Check func(string) error
}

func (t Text) Set(given string) error {
	*t.Value = given
	return t.Check(given)
}

func (t Text) String() string { return *t.Value }
func (t Text) Type() string   { return "string" }

// OneOf returns a check that accepts only these words.
func OneOf(words ...string) func(string) error {
	return func(given string) error {
		return Unless(slices.Contains(words, given), "must be "+strings.Join(words, " or "))
	}
}

// NotEmpty is the check of a filter.
func NotEmpty(given string) error {
	return Unless(given != "", "must not be empty; omit the flag to select all")
}

// Duration is a duration flag with a minimum.
type Duration struct {
	Value *time.Duration
	Least time.Duration
}

func (d Duration) Set(given string) (err error) {
	if *d.Value, err = time.ParseDuration(given); err == nil && *d.Value < d.Least {
		err = fmt.Errorf("must be at least %s", d.Least)
	}
	return err
}

func (d Duration) String() string { return d.Value.String() }
func (d Duration) Type() string   { return "duration" }

// Unless returns the message as an error, or nil if ok.
func Unless(ok bool, message string) error {
	if ok {
		return nil
	}
	return errors.New(message)
}
