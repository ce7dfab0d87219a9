package stream

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// onSmallDisk runs the test in a process of its own, to which the directory is a disk of 16 MiB. It returns "" where the
// test has nothing more to do.
func onSmallDisk(t *testing.T) (directory string) {
	t.Helper()
	need.Mounts(t)
	const variable = "MINTLOG_TEST_SMALL_DISK"
	if directory = os.Getenv(variable); directory != "" {
		require.NoError(t, syscall.Mount("none", directory, "tmpfs", 0, "size=16m"))
		return directory
	}
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), variable+"="+t.TempDir())
	child.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}, GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	output, err := child.CombinedOutput()
	require.NoError(t, err, "%s\nthe machine has to allow user namespaces", output)
	return ""
}

func TestAStreamWhoseDiskWasFullResumesWhenThereIsRoomAgain(t *testing.T) {
	t.Parallel()
	disk := onSmallDisk(t)
	if disk == "" {
		return
	}
	o := testOptions(t)
	o.Directory = filepath.Join(disk, "stream")
	s := open(t, o)
	got := consumeAll(t, s, ProjectorEvents)
	require.NoError(t, s.Publish(t.Context(), mints(0, 1)))
	receive(t, got)

	ballast, err := os.Create(filepath.Join(disk, "ballast"))
	require.NoError(t, err)
	for err == nil {
		_, err = ballast.Write(make([]byte, 4096))
	}
	require.ErrorIs(t, err, syscall.ENOSPC)
	published := 0
	for err = nil; err == nil; { // what is left of the last page takes a few
		published++
		err = s.Publish(t.Context(), mints(published, published+1))
	}
	require.Error(t, s.embedded.revive(), "there is no room yet")
	require.NoError(t, os.Remove(ballast.Name()))
	wait.True(t, func() bool { return s.Publish(t.Context(), mints(published, published+1)) == nil })
	for receive(t, got).Event.Identity() != identity(mintEvent(published, 201)) {
	}
	assert.NoError(t, s.embedded.revive())
}
