package main

import (
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
)

// keepWithinCgroup applies the container's memory limit under cgroup v2 or v1. A container has only one of the files.
func keepWithinCgroup(root string) {
	keepWithin(filepath.Join(root, "memory.max"))
	keepWithin(filepath.Join(root, "memory", "memory.limit_in_bytes"))
}

// keepWithin has the garbage collector work harder before the process takes all that its container may: a flood of
// requests would end it otherwise. A tenth is left for what is not the collector's. GOMEMLIMIT says it instead, where it is set.
func keepWithin(cgroup string) {
	text, err := os.ReadFile(cgroup)
	if err != nil || os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	if limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil { // else it is "max"
		debug.SetMemoryLimit(limit / 10 * 9)
	}
}
