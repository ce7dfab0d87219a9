package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const roomy = "size=64g" // of which only what is written takes memory

// privately runs this program again where nobody else sees what it mounts, and where that is gone with it.
func privately() error {
	const mark = "ROBUSTNESS_MOUNTS_PRIVATELY"
	if os.Getenv(mark) != "" {
		return nil
	}
	unshare, err := exec.LookPath("unshare")
	if err != nil {
		return fmt.Errorf("disks can be filled with util-linux alone: %w", err)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	arguments := []string{"unshare", "--mount"}
	if os.Geteuid() != 0 {
		arguments = append(arguments, "--map-root-user")
	}
	return syscall.Exec(unshare, append(append(arguments, self), os.Args[1:]...), append(os.Environ(), mark+"=1"))
}

func mountDisks(directory string) error {
	for _, folder := range disks {
		path := filepath.Join(directory, folder)
		if err := os.MkdirAll(path, 0o700); err != nil {
			return err
		}
		if err := unix.Mount("none", path, "tmpfs", 0, roomy); err != nil {
			return fmt.Errorf("a disk that can be filled needs the right to mount one (run this as root): %w", err)
		}
	}
	return nil
}

func unmountDisks(directory string) (failed error) {
	for _, folder := range disks {
		failed = errors.Join(failed, unix.Unmount(filepath.Join(directory, folder), unix.MNT_DETACH))
	}
	return failed
}

// fill has a disk full for a while.
func (h *house) fill(disk string, while time.Duration) error {
	path := filepath.Join(h.Directory(), disks[disk])
	resize := func(size string) error { return unix.Mount("none", path, "tmpfs", unix.MS_REMOUNT, size) }
	defer func() { _ = resize(roomy) }() // it was as roomy before
	for {
		var is unix.Statfs_t
		if err := unix.Statfs(path, &is); err != nil {
			return err
		}
		err := resize(fmt.Sprint("size=", (is.Blocks-is.Bfree)*uint64(is.Bsize)))
		if err == nil {
			time.Sleep(while)
		}
		if !errors.Is(err, unix.EINVAL) { // more was written meanwhile
			return err
		}
	}
}
