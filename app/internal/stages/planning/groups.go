package planning

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/compose"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// GroupPlan is a single Terraform plan of several roots.
type GroupPlan struct {
	ID         string `json:"id"`
	Wave       int    `json:"wave"`
	Capability string `json:"capability"`
	// Members are the roots, each after those that it reads.
	Members []string `json:"members"`
	// Planned has no target, so that values and credentials are not stored.
	Planned engine.PlannedGroup `json:"planned"`
	// Reads has, by member, the outputs that it reads from other members. After has the members that it only follows.
	Reads map[string][]engine.GroupRead `json:"reads"`
	After map[string][]string           `json:"after"`
	// RunDir is where the plan was saved and is applied from.
	RunDir string `json:"runDir"`
	// Ended has each member's outcome after the apply.
	Ended map[string]report.OutcomeStatus `json:"ended,omitempty"`
}

// groupPlans are the groups of one PlanMembers call.
type groupPlans struct {
	compose.Composition

	plans   []*GroupPlan
	members map[string]*member // by change-set member
	// refused has the components that cannot be grouped, and unknown the outputs that have no value.
	refused map[string]compose.Refusal
	unknown map[report.UnknownInput]bool
}

// planGroups chooses the groups and plans the new ones.
func (p *planner) planGroups(ctx context.Context, in compose.Input, planned map[string]*plannedGroup) (*groupPlans, error) {
	c, plans, err := p.planPickedGroups(ctx, in, planned, func(c compose.Composition) []compose.Group { return c.Groups })
	if err != nil {
		return nil, err
	}
	all := &groupPlans{Composition: c, members: map[string]*member{}, refused: in.Refused, unknown: in.Unknown}
	for _, one := range plans {
		all.plans = append(all.plans, one.plan)
		for _, m := range one.members {
			all.members[m.name] = m
		}
	}
	return all, nil
}

// planPickedGroups plans the groups for which due returns true. If a component cannot be planned in its group, it is
// added to in.Refused, and the groups are formed again without it.
func (p *planner) planPickedGroups(ctx context.Context, in compose.Input, planned map[string]*plannedGroup, due func(compose.Composition) []compose.Group) (compose.Composition, []*plannedGroup, error) {
	for {
		c, err := compose.Of(in)
		if err != nil {
			return c, nil, err
		}
		groups := due(c)
		p.dropOthers(groups, planned)
		if err := p.planNew(ctx, groups, planned); err != nil {
			return c, nil, err
		}
		var plans []*plannedGroup
		fellBack := false
		for _, g := range groups {
			one := planned[groupKey(g)]
			fellBack = fellBack || len(one.refused) > 0
			maps.Copy(in.Refused, one.refused)
			if one.plan != nil {
				one.plan.Wave = g.Wave
				plans = append(plans, one)
			}
		}
		if !fellBack {
			return c, plans, nil
		}
	}
}

// ComposeInput returns the input for grouping a selection, without the unknown outputs.
func (s *Session) ComposeInput(selection graph.Selection) compose.Input {
	in := compose.Input{
		Components: s.in.Project.Components, Selection: selection, WaveGates: s.in.WaveByWave,
		Kinds: map[string]compose.Ability{project.TerraformApply: {Groups: s.driver != nil, Off: s.in.composeOff()}},
		Live:  s.in.live(), Refused: map[string]compose.Refusal{}, Credentials: map[string]string{},
	}
	for root, component := range s.in.Project.Claims() {
		in.Credentials[component] = s.logins().entryOf(root).Name
		if why := s.in.runsAlone(root); why != "" {
			in.Refused[component] = compose.Refusal{Kind: report.FallbackEngine, Reason: why}
		}
	}
	for _, r := range s.Scope.Removals {
		in.Refused[r.Component] = compose.Refusal{Kind: report.FallbackAlone, Reason: "its root is removed"}
	}
	for _, name := range s.in.Applied {
		in.Refused[name] = compose.Refusal{Kind: report.FallbackAlone, Reason: "an earlier apply of this commit applied it"}
	}
	return in
}

// runsAlone returns why a root cannot be planned in a group, or "".
func (in PlanInput) runsAlone(name string) string {
	switch root, scan := in.Project.Roots[name], in.scope.Roots[name]; {
	case in.scope.UnitOf(name) != nil:
		return terraform.UnitsRunAlone
	case root.Hooks.Any():
		return terraform.HooksRunAlone
	case scan != nil && scan.UsesName:
		return "it reads the name of the checkout"
	case len(root.EnvVars) > 0:
		return "it has environment variables of its own"
	case len(root.StateGuesses()) > 0:
		return "its state is a guess"
	}
	return ""
}

// composeOff returns the setting that disables groups, or "".
func (in PlanInput) composeOff() string {
	if c := in.Project.Config; c != nil && c.Terraform != nil && c.Terraform.Compose == "off" {
		return "terraform.compose: off"
	}
	return ""
}

// live returns the components that may have no state, because they run choudoufu, a replacement for Terraform that can
// work without one.
func (in PlanInput) live() map[string]bool {
	live := map[string]bool{}
	binary := ""
	if c := in.Project.Config; c != nil && c.Terraform != nil {
		binary = c.Terraform.Binary
	}
	for root, component := range in.Project.Claims() {
		if cmp.Or(in.Project.Roots[root].Binary, binary) == "choudoufu" {
			live[component] = true
		}
	}
	return live
}

// unknown returns the outputs that some components read and that have no value yet.
func (p *planner) unknown(ctx context.Context, order []string) map[report.UnknownInput]bool {
	u := p.outputs.of(ctx, readBy(p.components, order...)...)
	out := map[report.UnknownInput]bool{}
	for _, name := range order {
		for _, read := range p.components[name].Reads() {
			if value, _ := u.Lookup(read.Component, read.Output); value.IsAbsent() && read.State == "" {
				out[report.UnknownInput{From: read.Component, Output: read.Output}] = true
			}
		}
		for _, root := range p.components[name].Roots() {
			absent, _ := p.outputs.absentDependencies(ctx, root) // the root's own plan reports an error
			for _, read := range absent.reads {
				out[report.UnknownInput{From: read.Component, Output: read.Output}] = true
			}
		}
	}
	return out
}

// plannedGroup is a group's plan, or the reasons why some of its components must be planned separately.
type plannedGroup struct {
	plan        *GroupPlan
	members     []*member
	interrupted error                      // by a cancel or a timeout
	refused     map[string]compose.Refusal // by component
}

func groupKey(g compose.Group) string { return strings.Join(g.Members, " ") }

// planNew plans the new groups concurrently. It fails only if interrupted.
func (p *planner) planNew(ctx context.Context, groups []compose.Group, planned map[string]*plannedGroup) error {
	due := slices.DeleteFunc(slices.Clone(groups), func(g compose.Group) bool { return planned[groupKey(g)] != nil })
	var mu sync.Mutex
	parallel.Each(p.Parallel(), due, func(g compose.Group) {
		p.Progress("planning " + strings.Join(g.Members, ", ") + " as one group")
		one := p.planGroup(ctx, g)
		if len(one.refused) > 0 {
			p.Progress(strings.Join(g.Members, ", ") + " can't be planned as one group")
		}
		mu.Lock()
		defer mu.Unlock()
		planned[groupKey(g)] = one
	})
	for _, g := range due {
		if err := planned[groupKey(g)].interrupted; err != nil {
			return repository.Refusef("planning %s: %v", strings.Join(g.Members, ", "), err)
		}
	}
	return ctx.Err()
}

// dropOthers deletes the plans and worktrees of the groups that no longer exist, because a smaller group may reuse the
// name.
func (p *planner) dropOthers(groups []compose.Group, planned map[string]*plannedGroup) {
	for key, one := range planned {
		if one.plan != nil && !slices.ContainsFunc(groups, func(g compose.Group) bool { return groupKey(g) == key }) {
			p.in.trees.remove(one.plan.Name())
			delete(planned, key)
		}
	}
}

// planSeparately returns the result of a group whose components must all be planned separately.
func planSeparately(g compose.Group, why string) *plannedGroup {
	out := &plannedGroup{refused: map[string]compose.Refusal{}}
	for _, name := range g.Members {
		out.refused[name] = compose.Refusal{Kind: report.FallbackPlan, Reason: why}
	}
	return out
}

// reportGroups adds a set's groups and fallbacks to a report.
func (p *PlanSet) reportGroups(r *report.Report) {
	for _, g := range p.Groups {
		r.Groups = append(r.Groups, g.Row())
	}
	r.Fallbacks = p.Fallbacks
}

// Row describes the group for a report, without outcomes.
func (g *GroupPlan) Row() report.Group {
	return report.Group{Group: g.ID, Wave: g.Wave, Capability: g.Capability, Members: g.Members, Digest: g.Planned.Digest}
}

// SetOutcomes stores the outcomes of a group's members.
func (g *GroupPlan) SetOutcomes(ends map[string]report.OutcomeStatus) {
	if g.Ended == nil {
		g.Ended = map[string]report.OutcomeStatus{}
	}
	maps.Copy(g.Ended, ends)
}

func (g *GroupPlan) String() string {
	return fmt.Sprintf("the group of %s", strings.Join(g.Members, ", "))
}

// GroupOf is the group a member was planned in, nil for none.
func (p *PlanSet) GroupOf(member string) *GroupPlan {
	m := p.Members[member]
	if m == nil || m.Group == "" {
		return nil
	}
	i := slices.IndexFunc(p.Groups, func(g *GroupPlan) bool { return g.ID == m.Group })
	if i < 0 {
		return nil
	}
	return p.Groups[i]
}

// WithGroups adds the other members of each member's group, since a group's plan cannot be split.
func (p *PlanSet) WithGroups(members []string) []string {
	out := slices.Clone(members)
	for _, name := range members {
		if g := p.GroupOf(name); g != nil {
			out = lists.Union(out, g.Members)
		}
	}
	return out
}

// WithDependents returns the members with their dependents and groups.
func (p *PlanSet) WithDependents(passes run.Passes, members []string) []string {
	for {
		more := passes.Dependents(p.WithGroups(members))
		if len(more) == len(members) {
			return more
		}
		members = more
	}
}

// LockID identifies this apply of the group. It derives from the unique run directory.
func (g *GroupPlan) LockID() string {
	sum := sha256.Sum256([]byte(filepath.Base(g.RunDir)))
	return hex.EncodeToString(sum[:6])
}
