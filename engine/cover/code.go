package cover

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// otherCode returns why the fresh plan's code is not approved, or "". newer, if not nil, is a later approval that has
// the fresh plan's source.
func (m *Merge) otherCode(then, now memberPlan, newer *Merge) string {
	switch {
	case newer != nil || m.approvesSource(then, now):
		return m.otherDownload(then, now, newer)
	case then.source != "":
		return "its sources differ from the approved ones"
	}
	if reason := unseenCode(then, now); reason != "" {
		return "the approval does not name its sources, and " + reason
	}
	return ""
}

// approvesSource reports whether the fresh files and settings are the approved ones, or differ from
// them by approved changes only.
func (m *Merge) approvesSource(then, now memberPlan) bool {
	return sameSource(then, now) || m.History[now.Member.Member].AllApproved()
}

func sameSource(then, now memberPlan) bool {
	if then.source == "" {
		return false
	}
	return then.source == now.source || then.source == now.sourceV1 || slices.Contains(now.sameCode, then.source)
}

// otherDownload names a downloaded module or provider that no approved plan had, or returns "". An approval without
// evidence lists no downloads, so only its source hash is compared.
func (m *Merge) otherDownload(then, now memberPlan, newer *Merge) string {
	if then.evidence == nil {
		return ""
	}
	member := now.Member.Member
	approved := slices.Concat(then.downloads(), m.History[member].downloads(now))
	if newer != nil {
		approved = append(approved, newer.plan(member).downloads()...)
	}
	for _, d := range now.downloads() {
		if slices.ContainsFunc(approved, func(a terraform.Download) bool { return a.Name == d.Name && a.Content == d.Content }) {
			continue
		}
		if i := slices.IndexFunc(approved, func(a terraform.Download) bool { return a.Name == d.Name }); i >= 0 {
			return fmt.Sprintf("the content of `%s` is %.19s now, %.19s was approved", d.Name, d.Content, approved[i].Content)
		}
		return fmt.Sprintf("the approval does not name the content of `%s`; approve with the whole line that the plan printed", d.Name)
	}
	return ""
}

// unseenCode returns why an approval without a source hash does not cover the plan, or "". It covers only an identical
// plan that shows everything it does.
func unseenCode(then, now memberPlan) string {
	switch exact, _ := exactlyEqual(then.Inexact, now.Inexact); {
	case !exact || !sameDigest(then, now):
		return "the plan is not exactly the approved one"
	case then.code == nil || now.code == nil:
		return "what the plan runs is not known"
	}
	if reason := runsCode(*then.code, *now.code); reason != "" {
		return reason
	}
	if reason := hidesSomething(then.Part); reason != "" {
		return reason
	}
	return hidesSomething(now.Part)
}

// runsCode names the first thing that either plan runs and that its digest does not cover, or returns "".
func runsCode(then, now terraform.RunsCode) string {
	for _, code := range []terraform.RunsCode{then, now} {
		switch {
		case len(code.Provisioners) > 0:
			return fmt.Sprintf("`%s` runs a provisioner", code.Provisioners[0].Address)
		case len(code.External) > 0:
			return fmt.Sprintf("`%s` runs a program", code.External[0])
		case code.HasDeferredReads:
			return "data is read during apply"
		}
	}
	switch {
	case !digest.Same(then.ProviderConfig, now.ProviderConfig):
		return "its provider configuration differs"
	case !now.ProviderConfig.IsZero():
		// The digest covers only the text of the provider configuration. If that takes its region from a variable or a
		// local, the same text can point elsewhere.
		return "its provider configuration may evaluate to something else"
	}
	return ""
}

// hidesSomething names the first part of a plan that its digest does not cover, or returns "". Examples are an unknown
// or sensitive value, a read during the apply, and an action.
func hidesSomething(p changeset.Part) string {
	switch {
	case p.Member.Status != changeset.Planned:
		return "it failed to plan when it was approved"
	case len(p.Member.Holes) > 0:
		return fmt.Sprintf("the plan says nothing about `%s`", p.Member.Holes[0].Address)
	}
	for _, e := range p.Entries {
		if e.Action == changeset.Read {
			return fmt.Sprintf("`%s` is read during apply", e.Address)
		}
		for _, a := range e.Attributes {
			switch {
			case a.Unknown:
				return fmt.Sprintf("`%s` of `%s` is known only after apply", a.Path, e.Address)
			case a.Sensitive:
				return fmt.Sprintf("`%s` of `%s` is sensitive", a.Path, e.Address)
			}
		}
	}
	if len(p.SideEffects) > 0 {
		return fmt.Sprintf("`%s` runs an action", p.SideEffects[0].Address)
	}
	return ""
}
