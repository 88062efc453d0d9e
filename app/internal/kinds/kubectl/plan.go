package kubectl

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// plan is the saved plan.
type plan struct {
	step
	Server   string        `json:"server"`
	Objects  []object      `json:"objects"`
	Digest   digest.Digest `json:"digest"`
	Upstream []string      `json:"upstream"` // sensitive outputs that the step reads
	// Unlisted is each "namespace/resource" that the plan credentials could not list. The
	// apply skips them too, or it would find deletions that no plan can show.
	Unlisted []string `json:"unlisted"`
	// Unreadable has the addresses of former objects that they could not get either.
	Unreadable []string `json:"unreadable,omitempty"`
	// Former has references to the objects that have left the manifest.
	Former []object `json:"former,omitempty"`
	// Claimed has the addresses that are not pruned, because another step declares them.
	Claimed []string `json:"claimed,omitempty"`
	// Inherited has the addresses of objects that come from another stack and lose fields on the way.
	Inherited []string `json:"inherited,omitempty"`
	// Expiring has, by address, what is planned for Jobs that may delete themselves at any time.
	Expiring map[string]expiringJob `json:"expiring,omitempty"`
	// Awaited has the workloads that must become ready, as their resource versions by address.
	Awaited map[string]string `json:"awaited,omitempty"`
	// Marked has references to the objects that markManager marks until the apply succeeds.
	Marked []object `json:"marked,omitempty"`

	givesUp bool // see planGivingUp
}

func newPlan(t engine.Target) *plan { return &plan{Upstream: scalars(digest.ArrayOf(t.Secrets...))} }

// Plan implements kinds.Driver.
func (d driver) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (planned engine.Planned, err error) {
	p := newPlan(t)
	src, err := p.read(t)
	if err == nil {
		err = d.connect(t, p, sink, func(c *client) error {
			planned, err = c.plan(ctx, t, p, src)
			return err
		})
	}
	return planned, p.masked(err)
}

func (p *plan) read(t engine.Target) (*source, error) {
	projectDir, err := filepath.Rel(t.Worktree, t.ProjectDir)
	if err != nil {
		return nil, err
	}
	repo, err := os.OpenRoot(cmp.Or(t.Base, t.Worktree))
	if err != nil {
		return nil, err
	}
	defer repo.Close()
	p.step, err = stepOf(t, repo.FS(), projectDir)
	if err != nil {
		return nil, err
	}
	return readSource(repo.FS(), projectDir, p.Manifest)
}

func (c *client) plan(ctx context.Context, t engine.Target, p *plan, src *source) (engine.Planned, error) {
	p.Server = c.server
	c.log("Planning " + src.path + " on " + c.server)
	for _, warning := range src.warnings {
		c.warn(warning)
	}
	past, err := c.readVersions(ctx, t, p, src)
	if err != nil {
		return engine.Planned{}, err
	}
	all, err := c.compareInSlot(ctx, p)
	if err != nil {
		return engine.Planned{}, err
	}
	if all, err = c.respectClaims(ctx, t, p, all); err != nil {
		return engine.Planned{}, err
	}
	warnings := p.planExpiring(past, all)
	warnings = append(warnings, p.planWait(past, all, t.Followed)...)
	for _, ch := range all {
		warnings = append(warnings, ch.warnings...)
		if ch.action == changeset.Delete && past.applied != nil && !past.has(ch.object) {
			warnings = append(warnings, ch.object.address()+" left the manifest before the last apply. It is pruned now, because the stack still owns it and no step declares it.")
		}
	}
	for _, warning := range warnings {
		c.warn(warning)
	}
	return c.save(t, p, src, all)
}

// readVersions sets the plan's present and former objects.
func (c *client) readVersions(ctx context.Context, t engine.Target, p *plan, src *source) (history, error) {
	var now declaration
	err := c.rt.Pool.Do(ctx, func() (err error) {
		now, err = c.declaration(ctx, p.step, src)
		return err
	})
	if err != nil {
		return history{}, err
	}
	if len(now.objects)+len(t.Earlier) == 0 && !t.Destroy {
		return history{}, userError(`%s has no Kubernetes objects; correct "manifest" or remove the step`, src.path)
	}
	past, err := driver{c.rt}.readHistory(ctx, t.Earlier, now)
	if t.Destroy {
		past.unfinished = append(past.unfinished, byAddress(now.objects))
	} else {
		p.Objects = now.objects
	}
	p.Former = past.former(p.Objects)
	return past, err
}

// respectClaims drops the deletions of objects that another step declares. An object that comes from another stack loses
// that stack's fields only if no other step declares it.
func (c *client) respectClaims(ctx context.Context, t engine.Target, p *plan, all []change) ([]change, error) {
	if !slices.ContainsFunc(all, func(ch change) bool { return ch.action == changeset.Delete || ch.inheritable }) {
		return all, nil
	}
	claims, err := kinds.Claims(ctx, t)
	if err != nil {
		return nil, err
	}
	for _, ch := range all {
		switch claimed := claims[resourceID(c.server, ch.object)] != ""; {
		case claimed && ch.action == changeset.Delete:
			p.Claimed = append(p.Claimed, ch.object.address())
		case !claimed && ch.inheritable:
			p.Inherited = append(p.Inherited, ch.object.address())
		}
	}
	if len(p.Inherited) > 0 {
		return c.compareInSlot(ctx, p)
	}
	return slices.DeleteFunc(all, func(ch change) bool { return slices.Contains(p.Claimed, ch.object.address()) }), nil
}

// save logs the changes, and stores the plan.
func (c *client) save(t engine.Target, p *plan, src *source, all []change) (engine.Planned, error) {
	sum, err := digestOf(p, all)
	if err != nil {
		return engine.Planned{}, err
	}
	p.Digest = sum
	planned := engine.Planned{
		Target: t, NoChanges: unchanged(all) && len(p.Awaited) == 0 && !p.givesUp, Warnings: c.warnings,
		// The manifest's path is included because an upstream output may choose it.
		Engine: exec.Mask(strings.Join([]string{"kubectl", c.server, c.namespace, src.path}, " "), p.Upstream),
		State:  strings.Join([]string{"kubectl", c.server, c.namespace, p.Stack}, " "),
	}
	planned.Part.Member = changeset.Member{Member: t.Member, Planner: planner, Lexicon: lexicon, Status: changeset.Planned, PlanDigest: &p.Digest}
	for _, ch := range all {
		e := ch.entry(t.Member, len(t.Secrets) > 0)
		planned.Part.Entries = append(planned.Part.Entries, e)
		kinds.BindHidden(&planned, e, ch.attributes)
		kinds.AddIdentity(&planned.Details, e, ch.redacted(ch.identity, len(t.Secrets) > 0))
		c.log(string(e.Action) + " " + e.Address)
		for _, a := range e.Attributes {
			for _, line := range changes.Attribute(a) {
				c.log("  " + line.String())
			}
		}
	}
	err = kinds.SavePlan(&planned, p)
	return planned, err
}
