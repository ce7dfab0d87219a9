//go:build unix

package logfile

import (
	"errors"
	"os"
	"runtime/debug"
	"syscall"
)

// withMapped calls use with a range of a file, without copying it. It returns false if the file cannot be mapped.
func withMapped(file *os.File, start, end int64, use func([]byte) error) (ok bool, err error) {
	lead := start % int64(os.Getpagesize())
	text, err := syscall.Mmap(int(file.Fd()), start-lead, int(end-start+lead), syscall.PROT_READ, syscall.MAP_SHARED)
	if err != nil {
		return false, nil
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		r := recover()
		if _, fault := r.(interface{ Addr() uintptr }); fault {
			ok, err = true, errors.New("the file was truncated or became unreadable while it was read")
		} else if r != nil {
			panic(r)
		}
		err = errors.Join(err, syscall.Munmap(text))
	}()
	return true, use(text[lead:])
}
