package demo_test

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/demo"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// This is the end-to-end test of make test, with the real program, git and Terraform. Play checks the states after each
// apply.
func TestAPullRequestIsPlannedApprovedAndApplied(t *testing.T) {
	printed := play(t, demo.Options{})
	if notes := regexp.MustCompile(`(?m)(^    \|.*\n)+`).FindAllString(printed, -1); len(notes) != 1 {
		t.Errorf("the demo printed %d notes, want 1:\n%s", len(notes), printed)
	}
	rest := printed
	for _, want := range []string{
		// The declaration that chant init wrote.
		`"security": ["review-rules"]`, `"approveOnReview": true`, `"applyBy": "root"`, `{"name": "prod", "after": "dev"}`,
		// One review applies both environments.
		"| **Next:** Press **Approve**.",
		"> chant: 2 to change, nothing to destroy; approved", "> chant: applied in dev and prod",
		`state of dev-app has "version 1.1"`, `state of prod-app has "version 1.1"`,
		// A plan that has grown since its review does not apply.
		"> chant: 1 to change, nothing to destroy; approved", "> chant: needs an approval in prod",
		"> `prod-app` is not covered: `terraform_data.capacity`",
		`state of prod-app has "8 replicas"`, `state of prod-app has "version 1.1"`,
	} {
		_, after, found := strings.Cut(rest, want)
		if !found {
			t.Fatalf("%q is missing or out of order:\n%s", want, printed)
		}
		rest = after
	}
	if sandbox, err := exec.DetectWall(t.Context(), exec.WallBwrap); err == nil && !strings.Contains(printed, "in a sandbox ("+sandbox.Name()+")") {
		t.Errorf("bubblewrap works, but the demo did not use it:\n%s", printed)
	}
}

func play(t *testing.T, o demo.Options) (printed string) {
	t.Helper()
	t.Setenv("TMPDIR", t.TempDir())
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Minute) // ends a hang; a busy machine needs over ten minutes
	defer cancel()
	var out strings.Builder
	o.Program, o.Terraform, o.Out = testenv.Chant(t), testenv.Planner(t), &out
	if err := demo.Play(ctx, o); err != nil || !strings.Contains(out.String(), ". Done: ") {
		t.Fatalf("%v\n%s", err, &out)
	}
	if left, _ := filepath.Glob(filepath.Join(os.TempDir(), "chant-demo-*")); len(left) > 0 {
		t.Errorf("the demo left %v", left)
	}
	return out.String()
}
