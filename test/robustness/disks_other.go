//go:build !linux

package main

import (
	"errors"
	"time"
)

var errNeedsLinux = errors.New("fault injection requires Linux, where it mounts the disks that it fills")

func privately() error                          { return errNeedsLinux }
func mountDisks(string) error                   { return errNeedsLinux }
func unmountDisks(string) error                 { return errNeedsLinux }
func (*house) fill(string, time.Duration) error { return errNeedsLinux }
