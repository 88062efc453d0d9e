package kinds

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

func resources(names string) (all []Resource) {
	for name := range strings.FieldsSeq(names) {
		all = append(all, Resource{ID: name, Address: name, Exact: name == "exact"})
	}
	return all
}

func TestClaims(t *testing.T) {
	t.Parallel()
	got := ClaimsOf([]OtherStep{
		{Member: "store", SameEnv: true, Now: resources("shared"), Before: resources("shared dropped")},
		{Member: "prod", Now: resources("namesake gained exact"), Before: resources("namesake exact")},
	})
	if want := map[string]string{"shared": "store", "gained": "prod", "exact": "prod"}; !maps.Equal(got, want) {
		t.Errorf("Claims = %v, want %v", got, want)
	}
}

// wordLister declares the words of a target's ProjectDir.
type wordLister struct{}

func (wordLister) Declared(_ context.Context, t engine.Target) ([]Resource, error) {
	switch t.ProjectDir {
	case "invalid":
		return nil, engine.Tell(errors.New("bad syntax"))
	case "offline":
		return nil, engine.Tell(ErrUnavailable)
	}
	return resources(t.ProjectDir), nil
}

func planAfter(ctx context.Context, earlier, pending string) (engine.Planned, []string, error) {
	step := StepToPlan{Lister: wordLister{}, Pending: []engine.Target{{ProjectDir: pending}}, Target: engine.Target{
		Input:  map[string]digest.Value{"delete": digest.StringOf("never")},
		Member: "shop", ProjectDir: "declared", Earlier: []engine.EarlierStep{{Commit: "abc", Target: engine.Target{ProjectDir: earlier}}},
	}}
	return step.Plan(ctx, func(_ context.Context, t engine.Target, _ engine.Sink) (engine.Planned, error) {
		return engine.Planned{Target: t, Part: changeset.Part{Entries: []changeset.Entry{{Address: "deleted", Action: changeset.Delete}}}}, nil
	}, nil)
}

func TestWhatIsNotDeletedIsNamed(t *testing.T) {
	t.Parallel()
	_, got, err := planAfter(t.Context(), "declared deleted left", "declared left merged")
	want := []string{
		`step shop does not have "delete": "owned-only", so these are left behind: left`,
		"step shop loses resources of a merge that has not applied; any that exist are left behind: merged",
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("Plan = %q, %v", got, err)
	}
}

func TestAStepMustSayWhatBecomesOfALeftResource(t *testing.T) {
	t.Parallel()
	plan := func(context.Context, engine.Target, engine.Sink) (engine.Planned, error) {
		return engine.Planned{}, nil
	}
	step := StepToPlan{Lister: wordLister{}, Target: engine.Target{
		Member: "shop", ProjectDir: "a", Earlier: []engine.EarlierStep{{Target: engine.Target{ProjectDir: "a b c d e f g h"}}},
	}}
	_, _, err := step.Plan(t.Context(), plan, nil)
	if want := "step shop no longer declares b, c, d, e, f and 2 more; "; err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestOnlyAFailureThatCanEndStopsThePlan(t *testing.T) {
	t.Parallel()
	p, notices, err := planAfter(t.Context(), "invalid", "invalid")
	if err != nil || len(p.Target.Earlier) > 0 || !slices.Equal(notices, []string{UnreadableNotice("shop", "abc", "bad syntax")}) {
		t.Errorf("with invalid files: %+v, %q, %v", p.Target.Earlier, notices, err)
	}
	if _, _, err := planAfter(t.Context(), "offline", ""); !errors.Is(err, ErrUnavailable) {
		t.Errorf("without the service: %v", err)
	}
}

func TestALongListLosesNoName(t *testing.T) {
	t.Parallel()
	notices := listed("left", slices.Repeat([]string{"ConfigMap/shop/settings"}, 100))
	if strings.Count(strings.Join(notices, " "), "settings") != 100 || slices.ContainsFunc(notices, func(n string) bool { return len(n) > 500 }) {
		t.Errorf("listed = %q", notices)
	}
}
