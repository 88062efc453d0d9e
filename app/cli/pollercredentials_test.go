//go:build e2e || soak

package cli

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestAPollerThatAppliesNeedsPlanCredentials(t *testing.T) {
	t.Parallel()
	const key = "AWS_SECRET_ACCESS_KEY=dummy-apply-key"
	for name, tt := range map[string]struct {
		variable string
		options  CIServeOptions
		refused  bool
	}{
		"it applies":               {key, CIServeOptions{ApplyOnMerge: true}, true},
		"it plans only merges":     {key, CIServeOptions{ApplyOnMerge: true, NoPlan: true}, true},
		"it may resume an apply":   {key, CIServeOptions{RerunFailed: true}, true},
		"a profile is an identity": {"AWS_PROFILE=dummy-apply-key", CIServeOptions{ApplyOnMerge: true}, true},
		"it does not apply":        {key, CIServeOptions{}, false},
		"a region is no identity":  {"AWS_REGION=eu-west-1", CIServeOptions{ApplyOnMerge: true}, false},
	} {
		h, _, _ := host(tt.variable)
		err := tt.options.checkPlanCredentials(h)
		said := fmt.Sprint(err)
		if strings.Contains(said, "--plan-credentials FILE") != tt.refused || strings.Contains(said, "dummy-apply-key") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestAPollerKeepsItsOwnCredentialsForTheApply(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", map[string]string{"plan.env": "AWS_PROFILE=read\n"})
	w.environ = append(w.environ, "AWS_PROFILE=write")
	p := w.propose("a.txt", "a2")
	w.poll(Misused, "--apply-on-merge")
	w.merge(p)

	const flags = "--apply-on-merge --plan-credentials plan.env"
	w.poll(Refused, flags)
	if got := *w.credentials.Load(); !slices.Equal(got, []string{"AWS_PROFILE=read"}) {
		t.Errorf("the unapproved merge was planned with %v", got)
	}
	w.say("alice", p, w.approveLine(p))
	w.poll(Done, flags)
	w.has("a", "a2")
	if got := *w.applyCredentials.Load(); !slices.Equal(got, []string{"AWS_PROFILE=write"}) {
		t.Errorf("applied with %v", got)
	}
}
