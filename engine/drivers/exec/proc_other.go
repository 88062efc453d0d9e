//go:build !linux

package exec

import (
	"errors"
	"os"
)

func awaitExit(int) bool { return false }

func landlockVersion() (int, error) { return 0, errors.ErrUnsupported }

func standBack(int) {}

// childrenOf is only asked about launchers of walls, which are Linux programs.
func childrenOf(int) []int { return nil }

func selfExecutable() (string, error) { return os.Executable() }
