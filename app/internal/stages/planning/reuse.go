package planning

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/stages/planning/statecheck"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// reuseFor lets the plan of a root or a group use the cache that it shares with other plans. It returns nil if the host
// has no cache, or if an input cannot be read. The plan reports that error itself.
func (p *planner) reuseFor(ctx context.Context, members ...*member) *engine.Reuse {
	o := runctl.From(ctx)
	if o.Cache == nil || p.in.instance != nil || members[0].Step().RootOf() == "" {
		return nil
	}
	identity, known := p.logins().identityOf(ctx, members[0].name)
	if !known {
		return nil
	}
	reuse := &engine.Reuse{
		Cache: o.Cache, Now: p.Now, Started: o.Started, Accepts: o.Reuse.Accepts, Mask: maskedPlan,
		Scope: fmt.Sprintf("%q %q %q %q %d", p.Version, p.in.Client.Repo.Key(), p.in.Env.Name, identity, o.Reuse.Fork),
	}
	for _, m := range members {
		source, files, err := p.sourceBeforePlan(m)
		if err != nil {
			return nil
		}
		maps.DeleteFunc(files, func(name, _ string) bool { return tffiles.IsConfig(name) })
		reuse.Files += textMap(files).String()
		// Reuse a whole plan only for a single root outside an apply. Do not if a check needs resource IDs, which the
		// cache omits.
		if reuse.Accepts != engine.NoReads && len(members) == 1 && !statecheck.ComparesObjects(p.Scope, m.Component.Name) {
			reuse.Source = p.in.Project.ProjectName + " " + source
		}
	}
	return reuse
}

// sourceBeforePlan returns a root's source hash without the Terraform version, which only the plan finds out, and the
// hashes of its files.
func (s *Session) sourceBeforePlan(m *member) (source string, files map[string]string, _ error) {
	root, inputs := s.Scope.InputsOf(m.Ref)
	if inputs == nil {
		return "", nil, fmt.Errorf("root %s has no inputs", m.name)
	}
	files, err := inputs.Hashes()
	if err != nil {
		return "", nil, err
	}
	settings, err := sourceSettings(root, newMember(m.Ref), s.in.Env)
	if err != nil {
		return "", nil, err
	}
	source, err = sourceV2(settings, root, files, "")
	return source, files, err
}

// maskedPlan returns a copy of a plan with its secrets masked, for the cache.
func maskedPlan(p engine.Planned) engine.Planned {
	p.Details.Findings = slices.Clone(p.Details.Findings)
	p.Evidence = p.Evidence.Masked(guards.LooksSecret, redact.Replace)
	if p.Evidence != nil {
		p.Evidence.Objections = slices.Clone(p.Evidence.Objections)
	}
	redactFindings(&p)
	return p
}
