package credentials

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/exec"
)

func TestRemoveExpired(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	for _, tt := range []struct {
		file  string
		hours int
		stays bool
	}{
		{exec.TokenDirPrefix + "1/aws", 25, false},
		{exec.TokenDirPrefix + "2/aws", 1, true},
		{exec.TokenDirPrefix + "3/" + googleConfig, 25, true}, // this file is never renewed, so its age means nothing
		{"other/aws", 25, true},
	} {
		file, at := filepath.Join(dir, tt.file), time.Now().Add(-time.Duration(tt.hours)*time.Hour)
		if err := errors.Join(os.Mkdir(filepath.Dir(file), 0o700), os.WriteFile(file, nil, 0o600), os.Chtimes(file, at, at)); err != nil {
			t.Fatal(err)
		}
		RemoveExpired()
		if _, err := os.Stat(file); (err == nil) != tt.stays {
			t.Errorf("%+v: %v", tt, err)
		}
	}
}
