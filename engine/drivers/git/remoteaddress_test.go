package git

import (
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestAddressHasNoCredentials(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	gittest.Run(t, dir, "init", "-q")
	gittest.Run(t, dir, "remote", "add", "origin", "unset")
	c, err := Existing(t.Context(), dir, Access{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for address, want := range map[string]string{
		"https://job:p@s/s?@example.com/a/b.git": "https://example.com/a/b.git",
		"https://token@example.com/a/b?token=t":  "https://example.com/a/b",
		"ssh://git:pass@example.com/a/b":         "ssh://example.com/a/b",
		"ssh://git@example.com:22/a/b":           "ssh://git@example.com:22/a/b",
		"git@example.com:a/b.git":                "git@example.com:a/b.git",
	} {
		gittest.Run(t, dir, "remote", "set-url", "origin", address)
		if got, err := c.Address(t.Context()); err != nil || got != want {
			t.Errorf("%s: got %q, %v", address, got, err)
		}
	}
}
