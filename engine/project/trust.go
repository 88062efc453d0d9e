package project

import (
	"maps"
	"reflect"
	"slices"

	"github.com/chant-bot/chant/engine/digest"
)

// TrustChanged reports whether the blocks identity, security or x-bot mean something else in head than in base. Writing
// out a default, or reordering, changes nothing. Either may be nil.
func TrustChanged(base, head *Declaration) bool {
	b, h := orNothing(base), orNothing(head)
	return b.ReviewRules != h.ReviewRules || !sameIdentity(b.Identity, h.Identity) || !sameBot(b.Bot, h.Bot)
}

// HasEnvs reports whether x-bot.envs declares an environment. Otherwise there is only the default one.
func (d *Declaration) HasEnvs() bool { return d.Bot != nil && len(d.Bot.Envs) > 0 }

func orNothing(d *Declaration) *Declaration {
	if d == nil {
		return &Declaration{}
	}
	return d
}

func sameIdentity(a, b *Identity) bool {
	if a == nil {
		a = &Identity{}
	}
	if b == nil {
		b = &Identity{}
	}
	return (a.Attribution == "identified") == (b.Attribution == "identified") && maps.Equal(a.Gates, b.Gates) &&
		reflect.DeepEqual(a.Signers, b.Signers)
}

func sameBot(a, b *Bot) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.GreenOnMerge == b.GreenOnMerge && reflect.DeepEqual(a.GitLabTagPipelines, b.GitLabTagPipelines) &&
		a.GreenTagRetention == b.GreenTagRetention && a.Tick == b.Tick && a.Plan.Drafts == b.Plan.Drafts && a.Plan.Forks == b.Plan.Forks &&
		sameWords(a.Plan.Paths, b.Plan.Paths) && sameWords(a.Plan.TrustedBots, b.Plan.TrustedBots) && sameWords(a.Components, b.Components) &&
		maps.Equal(a.Authors, b.Authors) && slices.EqualFunc(a.Rules, b.Rules, sameRule) && slices.EqualFunc(byName(a.Envs), byName(b.Envs), sameEnv)
}

func sameRule(a, b Rule) bool {
	if a.CodeOwners != nil && b.CodeOwners != nil {
		return slices.Equal(a.Envs, b.Envs) && a.forFiles().Name == b.forFiles().Name
	}
	return reflect.DeepEqual(a, b)
}

func sameWords(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

func byName(envs []Env) []Env {
	sorted := slices.Clone(envs)
	slices.SortFunc(sorted, func(a, b Env) int { return digest.Compare(a.Name, b.Name) })
	return sorted
}

func sameEnv(a, b Env) bool {
	if !maps.EqualFunc(a.Vars, b.Vars, digest.Equal) || (a.Approvers == nil) != (b.Approvers == nil) || !sameWords(a.Approvers, b.Approvers) {
		return false
	}
	for _, e := range []*Env{&a, &b} {
		e.Vars, e.Approvers, e.Line = nil, nil, 0
		e.Components = slices.Sorted(slices.Values(e.Components))
		e.After = slices.Sorted(slices.Values(e.After))
	}
	return reflect.DeepEqual(a, b)
}

// StricterEnv returns e with each approval setting at least as strict as in other. It keeps e's name, branch, gate,
// execution and vars, for which no value is stricter.
func StricterEnv(other, e Env) Env {
	e.ApplyOnMerge = other.ApplyOnMerge && e.ApplyOnMerge
	e.RequireReview = other.RequireReview || e.RequireReview
	e.BlockMerge = other.BlockMerge || e.BlockMerge
	e.ApproveOnReview = other.ApproveOnReview && e.ApproveOnReview
	e.MinApprovals = max(other.MinApprovals, e.MinApprovals)
	e.MergeApproves = other.MergeApproves && e.MergeApproves
	if e.WaveGate == "" {
		e.WaveGate = other.WaveGate
	}
	also := slices.Clone(e.AlsoApprovers)
	for _, list := range append([][]string{other.Approvers}, other.AlsoApprovers...) {
		same := func(l []string) bool { return sameWords(l, list) }
		switch {
		case list == nil: // anyone
		case e.Approvers == nil:
			e.Approvers = list
		case !same(e.Approvers) && !slices.ContainsFunc(also, same):
			also = append(also, list)
		}
	}
	e.AlsoApprovers = also
	return e
}

// stricterIdentity combines an identity block with a later one. A signer needs the classes that both ask for at a gate
// and, unless anyKey is true, a key that both list.
func stricterIdentity(a, b *Identity, anyKey bool) *Identity {
	switch {
	case b == nil:
		return a
	case a == nil && anyKey:
		return b
	case a == nil:
		a = &Identity{}
	}
	id := &Identity{Attribution: "any", Gates: maps.Clone(b.Gates), Signers: b.Signers, SignersFile: b.SignersFile, Named: b.Named}
	switch {
	case !b.NeedsSigners() && len(b.Signers) == 0:
		id.Signers, id.SignersFile, id.Named = a.Signers, a.SignersFile, a.Named
	case !anyKey:
		id.Signers = commonSigners(a.Signers, b.Signers)
	}
	if a.Attribution == "identified" || b.Attribution == "identified" {
		id.Attribution = "identified"
	}
	if id.Gates == nil {
		id.Gates = map[string]GateRule{}
	}
	for name, rule := range a.Gates {
		other, both := id.Gates[name]
		switch {
		case !both || other.Class == "":
			id.Gates[name] = rule
		case rule.Class != "" && rule.Class != other.Class:
			id.Gates[name] = GateRule{Class: other.Class + bothClasses + rule.Class}
		}
	}
	return id
}
