package main

import "golang.org/x/sys/unix"

// adoptOrphans makes this process the parent of descendants that nobody waits for. Without it,
// the CPU time of everything in a sandbox would be lost.
func adoptOrphans() error { return unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) }
