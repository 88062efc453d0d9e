package project

import (
	"cmp"
	"fmt"
	"slices"
)

// defaults returns what every environment starts with: x-bot.defaults over the built-in values.
func (r *reader) defaults(bot object, green *Green) Env {
	builtIn := Env{Execution: "server", MinApprovals: 1}
	if green != nil {
		builtIn.Branch = green.Branch
	}
	o, ok := r.object(bot.node.Get("defaults"), "x-bot.defaults", false,
		"branch", "applyOnMerge", "applyBy", "requireReview", "execution", "blockMerge", "approveOnReview", "approvers", "minApprovals", "vars")
	if !ok {
		return builtIn
	}
	if envs := bot.node.Get("envs"); envs == nil || len(envs.Items) == 0 {
		bot.fail("defaults", "remove it, or "+add(r.file, `{"x-bot":{"envs":[{"name":"prod"}]}}`), "no environment inherits it")
	}
	return r.override(builtIn, o)
}

// override reads the settings that can be inherited. Those that o lacks stay as in e.
func (r *reader) override(e Env, o object) Env {
	e.Branch = cmp.Or(r.branch(o), e.Branch)
	e.ApplyOnMerge = o.boolean("applyOnMerge", e.ApplyOnMerge)
	e.RequireReview = o.boolean("requireReview", e.RequireReview)
	e.BlockMerge = o.boolean("blockMerge", e.BlockMerge)
	e.ApproveOnReview = o.boolean("approveOnReview", e.ApproveOnReview)
	e.MinApprovals = o.count("minApprovals", e.MinApprovals, 0)
	e.MergeApproves = e.MinApprovals == 0
	if o.has("execution") {
		e.Execution = o.oneOf("execution", "server", "ci")
	}
	if o.has("applyBy") {
		e.ByRoot = o.oneOf("applyBy", "environment", "root") == "root"
	}
	if o.has("approvers") {
		o.nonEmpty("approvers", "list who may approve or leave the field out")
		e.Approvers = slices.Clip(r.principals(o, "approvers"))
	}
	if o.has("vars") {
		e.Vars = r.vars(o)
	}
	return e
}

// derive fills in the settings that default from the environment's name. The gate's name does not depend on other
// environments, so that adding one voids no approval.
func (e *Env) derive(alone bool) {
	e.Gate = cmp.Or(e.Gate, DefaultGate+"-"+e.Name)
	if e.Components == nil && !alone {
		e.Components = []string{e.Name + "-*"}
	}
}

// checkEarlierApply refuses an environment that applies on merge if it must wait for one that does not. That happens
// when a team turns on applyOnMerge in the wrong order. It is allowed if the earlier environment explicitly sets
// "applyOnMerge": false.
func (r *reader) checkEarlierApply(envs []Env, written []*Node) {
	for i, e := range envs {
		for _, name := range e.After {
			first := slices.IndexFunc(envs, func(other Env) bool { return other.Name == name })
			if e.ApplyOnMerge && first >= 0 && !envs[first].ApplyOnMerge && written[first].Get("applyOnMerge") == nil {
				r.fail(e.Line, fmt.Sprintf("x-bot.envs[%d].after", i),
					fmt.Sprintf(`turn on applyOnMerge for %s too, or remove after; to wait for its releases, give it "applyOnMerge": false`, name),
					"env %q would wait for %q, which does not apply on merge", e.Name, name)
			}
		}
	}
}

// checkDerivedGates refuses the default gate's name in identity.gates if no environment has that gate, because
// x-bot.defaults derives each gate's name from its environment.
func (r *reader) checkDerivedGates(d *Declaration, identity *Node) {
	if d.HasEnvs() && d.Bot.HasDefaults && slices.Contains(sharedGates(d.Identity, d.Bot.Envs), DefaultGate) {
		r.fail(identity.Line, "identity.gates."+DefaultGate, fmt.Sprintf("name each environment's gate, such as %q", d.Bot.Envs[0].Gate), "no environment has this gate")
	}
}

// ambiguousEnv refuses a component that matches the default component lists of two environments, as can happen with
// prod and prod-eu.
func (d *Declaration) ambiguousEnv(c *Component) Problems {
	if !d.HasEnvs() || !d.Bot.HasDefaults {
		return nil
	}
	var names []string
	for _, e := range d.Bot.Envs {
		if slices.Equal(e.Components, []string{e.Name + "-*"}) && e.Lists(c.Name) {
			names = append(names, e.Name)
		}
	}
	if len(names) < 2 {
		return nil
	}
	return Problems{{
		Code: CodeProjectInvalid, File: c.File, Line: c.Line, Field: "name",
		Message: fmt.Sprintf("the name %s fits the environments %s and %s", c.Name, names[0], names[1]),
		Next:    `set its root's "env", or list each environment's "components" in ` + d.File,
	}}
}
