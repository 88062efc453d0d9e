//go:build !linux

package exec

import (
	"errors"
	"os"
)

func awaitExit(int) bool { return false }

func landlockVersion() (int, error) { return 0, errors.ErrUnsupported }

func standBack(int) {}

// childrenOf is needed only for sandbox launchers, which exist only on Linux.
func childrenOf(int) []int { return nil }

func selfExecutable() (string, error) { return os.Executable() }
