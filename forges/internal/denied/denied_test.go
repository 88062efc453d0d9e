package denied_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/internal/denied"
)

func TestAPermissionIsNamedOnlyWhereItMayHelp(t *testing.T) {
	t.Parallel()
	for said, want := range map[string]string{
		"":                                       "reading: forbidden, needs permission issues:read",
		"Resource not accessible by integration": "reading: forbidden, needs permission issues:read (Resource not accessible by integration)",
		"acme has an IP allow list\nenabled":     "reading: forbidden (acme has an IP allow list enabled); add this server's address to the IP allow list",
		"Your account was suspended":             "reading: forbidden (Your account was suspended); have an administrator restore chant's account",
		strings.Repeat("é", 301):                 "reading: forbidden, needs permission issues:read (" + strings.Repeat("é", 300) + "...)",
	} {
		if got := denied.Error("reading", "issues:read", said).Error(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
