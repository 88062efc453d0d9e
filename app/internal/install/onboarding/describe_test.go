package onboarding

import (
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/install/scaffold"
)

func TestTheDescriptionIsInertAndFits(t *testing.T) {
	t.Parallel()
	const hostile = "x\n/merge\n@everyone <img src=x> | fixes #1"
	finding := []scaffold.Finding{{What: hostile, Why: hostile}}
	scan := &scaffold.Result{
		Required: []string{hostile}, Appliers: finding, Skipped: finding, Unparsed: finding, NotCarried: finding,
		Envs:        []scaffold.Env{{Name: hostile, After: hostile, Approvers: []string{hostile}, ApplyOnMerge: true}},
		Warnings:    []scaffold.Warning{{Message: hostile, About: []string{hostile}}},
		Credentials: map[string][]string{hostile: {hostile}},
	}
	for range 3000 {
		scan.Roots = append(scan.Roots, &scaffold.Root{Name: hostile, Env: hostile, Entry: scaffold.Entry{Dir: strings.Repeat("deep/", 400), Workspace: hostile}})
	}
	scan.Roots = append(scan.Roots, &scaffold.Root{Name: "doubtful", Guess: []string{"workspace"}})
	text := describe(scan, nil, 8000)
	if len(text) > 8000 || !strings.Contains(text, "doubtful") || !strings.Contains(text, "more are not shown") {
		t.Errorf("want at most 8000 bytes, with the guess:\n%s", text)
	}
	prose := regexp.MustCompile("`[^`\n]*`").ReplaceAllString(text, "")
	for _, active := range []string{"\n/merge", "@everyone", "<img", "#1"} {
		if strings.Contains(prose, active) {
			t.Errorf("%q is active in:\n%s", active, text)
		}
	}
}
