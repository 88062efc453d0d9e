package settle

import (
	"context"
	"slices"
	"testing"

	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// host is a forge, a store and a queue that record what is asked of them.
type host struct {
	forges.Forge
	Facts
	Requests

	run KeptRun
	did []string
}

func (*host) Permission(context.Context, engine.Repo, string) (forges.Permission, error) {
	return forges.Write, nil
}

func (h *host) NewestRun(context.Context, engine.Repo, string, string) (KeptRun, bool, error) {
	return h.run, true, nil
}

func (h *host) RequestApply(_ context.Context, _ engine.Repo, _, env, _ string) error {
	h.did = append(h.did, "apply "+env)
	return nil
}

func (h *host) Audit(_ context.Context, _ engine.Repo, row AuditRow) error {
	h.did = append(h.did, row.Action)
	return nil
}

func TestReleasedFieldsReachTheReconciler(t *testing.T) {
	t.Parallel()
	h := &host{run: KeptRun{Status: RunEnded, Apply: &usecase.Apply{Report: report.Report{Env: "prod", Status: report.Failed}}}}
	c := &Commander{Settler: &Settler{Stage: &usecase.Stage{}, Facts: h}, Requests: h, Audit: h}
	refused, err := c.Press(t.Context(), &usecase.Site{Forge: h}, Press{Login: "alice", Run: h.run})
	if want := []string{"apply prod", "button retry"}; err != nil || refused != "" || !slices.Equal(h.did, want) {
		t.Errorf("did %q, refused %q, error %v", h.did, refused, err)
	}
	if c.Reconciler().Cache != c.Settler.Reconciler().Cache {
		t.Error("two calls do not share a cache")
	}
}
