package config

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
)

// shape is a file's size and whether it ends in a line break. A reload compares these to detect a file that was cut off.
type shape struct {
	size     int // without the white space around it
	endsLine bool
}

func shapeOf(text []byte) shape {
	return shape{size: len(bytes.TrimSpace(text)), endsLine: bytes.HasSuffix(text, []byte("\n"))}
}

// canReplace says why a running server cannot take these settings. found are the mistakes in them so far.
func (c *Config) canReplace(running *Config, found []error) error {
	shorter := c.shape.size < running.shape.size
	switch {
	case shorter && c.shape.size == 0:
		return errors.New("the file is empty; write the settings, or {} to have none")
	case shorter && running.shape.endsLine && !c.shape.endsLine:
		return errors.New("the file ends in the middle of a line, so it may be cut off; complete it, and end it with a line break")
	case len(found) > 0: // an unreadable secret would look changed, so report only the mistakes
		return nil
	}
	if keys := c.needRestart(running); len(keys) > 0 {
		return fmt.Errorf("a change of %s needs a restart; restart the server, or undo that change and reload", strings.Join(keys, ", "))
	}
	return nil
}

// needRestart lists the changed settings that a process takes only at its start.
func (c *Config) needRestart(running *Config) (keys []string) {
	for _, setting := range []struct {
		key  string
		same bool
	}{
		{"listen", c.Listen == running.Listen},
		{"stateDir", filepath.Clean(c.StateDir) == filepath.Clean(running.StateDir)},
		{"database", c.Database == running.Database},
		{"workers", c.Workers == running.Workers},
		{"groupKey", c.GroupKey.Equal(running.GroupKey)},
		{"setupKey", c.SetupKey.Equal(running.SetupKey)},
		{"pool", c.Pool == running.Pool},
		{"pools", (len(c.Pools) == 0) == (len(running.Pools) == 0)}, // adding or removing all pools renames queues
	} {
		if !setting.same {
			keys = append(keys, setting.key)
		}
	}
	return keys
}
