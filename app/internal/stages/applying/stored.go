package applying

import (
	"cmp"

	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/engine/report"
)

// refusedAt returns the main gate if it has refused the apply.
func refusedAt(a *Apply) []GatedPlan {
	r := &a.Report
	if r.Status != report.Refused || r.Refusal == report.NotGreen || a.Set == nil || r.Digest.IsZero() {
		return nil
	}
	main := gates.Gate{
		Kind: gates.Main, Op: a.Op, Name: a.Policy.Env.Gate, Digest: r.Digest,
		State: gates.Closed, Code: a.Code, Reason: cmp.Or(a.Closed, r.Message), Missing: a.Missing,
	}
	return []GatedPlan{{Gate: main, Plan: a.Set, Pass: &a.Pass}}
}

func offered(a *Apply) (all []GatedPlan) {
	for _, h := range cmp.Or(a.Report.Green, &report.Green{}).Hotfixes {
		hotfix := gates.Gate{Kind: gates.Hotfix, Op: h.Op, Name: h.Gate, Component: h.Component, Digest: h.Digest, State: gates.Offered}
		all = append(all, GatedPlan{Gate: hotfix})
	}
	return all
}
