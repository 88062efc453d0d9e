package command

import (
	"strings"
	"testing"
)

func TestSourcesAreAFullHashOrNothingIsApproved(t *testing.T) {
	t.Parallel()
	hash := "jcs1-sha256:" + strings.Repeat("5", 64)
	for flags, want := range map[string]string{
		"--plan D --sources H": hash, "--sources=H --plan D": hash,
		"--plan\nD\n--sources\nH": hash, "--plan\nD --sources\nH": hash, "--plan D\n--sources H": hash,
		"--plan D --sources": "", "--plan D --sources " + hash[:40]: "", "--plan D --sources H --sources H": "",
	} {
		p := Parse("chant approve pr-1 pr-apply "+strings.NewReplacer("D", full, "H", hash).Replace(flags), "")
		switch {
		case want == "" && len(p.Near) == 0 && (len(p.Commands) != 1 || !p.Commands[0].Digest.IsZero()):
			t.Errorf("%q: got %+v, want a hint or no digest", flags, p)
		case want != "" && (len(p.Commands) != 1 || p.Commands[0].Sources != want || p.Commands[0].Digest.IsZero()):
			t.Errorf("%q: got %+v", flags, p)
		}
	}
}
