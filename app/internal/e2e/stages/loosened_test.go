//go:build e2e || soak

package stages_test

import (
	"context"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// refreshingPlanner replaces each object that changes. One of its old values differs in every plan.
type refreshingPlanner struct {
	queuedPlanner

	attribute string // only size is computed
	refreshes *int64
}

func (p refreshingPlanner) For(engine.Repo, string, string, stage.CredentialKind) (engine.Driver, error) {
	return p, nil
}

func (p refreshingPlanner) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
	planned, err := p.valuePlanner.Plan(ctx, t, sink)
	for i := range planned.Part.Entries {
		*p.refreshes++
		e := &planned.Part.Entries[i]
		e.Action = changeset.Replace
		e.Attributes = append(e.Attributes, changeset.Attribute{Path: p.attribute, Before: digest.IntOf(*p.refreshes), Unknown: true})
		computed := digest.ObjectOf(map[string]digest.Value{"size": digest.BoolOf(true)})
		planned.Evidence.Resources = append(planned.Evidence.Resources, terraform.ResourceEvidence{Address: e.Address, Object: "db", Computed: computed})
		*planned.Part.Member.PlanDigest, _ = digest.Of("refresh", digest.IntOf(*p.refreshes))
	}
	return planned, err
}

func (e *estate) refreshes(attribute string) {
	e.Drivers = refreshingPlanner{queuedPlanner{e.planner, func() {}}, attribute, new(int64)}
}

// resolve merges the tip into pull request 1, which sets x to 2, and gives one file a text.
func resolve(e *estate, file, text string) {
	p := e.forge.pulls[1]
	code := strings.Replace(e.git("show", e.tip+":"+estateTF), "x = 1", "x = 2", 1) + "\n"
	files := gittest.Write(e.t, e.remote, gittest.Commit{Branch: "resolving", From: e.tip, Files: map[string][]byte{estateTF: []byte(code), file: []byte(text)}})
	p.Head = e.git("-c", "user.name=bob", "-c", "user.email=bob@example.com", "commit-tree", files+"^{tree}", "-p", p.Head, "-p", e.tip, "-m", "Resolve")
	e.git("update-ref", "refs/heads/pr1", p.Head)
}

func approvedWithConflict(e *estate) {
	e.edit(1, "README.md", "text", "mine")
	e.mergeDocs(2)
	e.approved(1, "x = 1", "x = 2")
	e.contains(fmt.Sprint(e.plan(1).Report.Warnings), "in README.md, which no plan reads")
}
