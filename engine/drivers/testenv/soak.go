package testenv

import "os"

// Soak reports whether `make soak` is running. A test then repeats its cases on every host,
// forge and planner.
func Soak() bool { return os.Getenv("TEST_SOAK") == "1" }
