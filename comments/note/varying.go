package note

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// varyingIn returns, by root, the values that differ in every plan.
func varyingIn(r report.Report) map[string]*terraform.Varying {
	roots := map[string]*terraform.Varying{}
	for name, d := range r.Details {
		if d.Varying != nil {
			roots[name] = d.Varying
		}
	}
	return roots
}

// varying is varyingIn for what a note is about: an open pull request's plan, or the plans that wait for an approval.
func (in Input) varying() map[string]*terraform.Varying {
	if in.Progress != "" {
		return nil
	}
	if r := in.Report; r.Stage == report.Plan && r.Status == report.Planned {
		return varyingIn(r)
	}
	offer, asks := AskedOffer(in)
	if !asks {
		return nil
	}
	return varyingIn(offer.plan)
}

// varyingStep is the next step while a value differs in every plan.
func (in Input) varyingStep() string {
	if in.Report.Stage == report.Plan {
		return "Add the `volatile` setting shown below to this pull request. Without it, no approval lets the change apply."
	}
	return "Merge a pull request that adds the `volatile` setting shown below. Without it, no approval lets the change apply."
}

// varyingNotices names the values that differ in every plan, with the setting that lets them apply.
func (in Input) varyingNotices() (notices []string) {
	const shown, blockLimit = 5, 2000
	roots := in.varying()
	if _, asks := AskedLine(in); asks && in.Report.Stage == report.Apply { // other roots may wait at gates of their own
		maps.Copy(roots, varyingIn(in.Report))
	}
	names := slices.Sorted(maps.Keys(roots))
	for _, name := range names[:min(shown, len(names))] {
		v := roots[name]
		notices = append(notices, "**"+Inline(name)+" has values that differ in every plan:** "+nameList(v.Patterns, 5)+
			". Make them constant, or accept any value there by adding to "+Inline(v.Where)+": "+span(v.Block, blockLimit))
	}
	if len(names) > shown {
		notices = append(notices, "So have "+nameList(names[shown:], 10)+". The JSON report has their settings.")
	}
	return notices
}
