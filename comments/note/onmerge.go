package note

import "github.com/chant-bot/chant/engine/report"

// releaseNotice says that a plan does not apply on merge, and what applies it. A pull request that changes the approval
// settings gets none, because it may turn applyOnMerge on.
func (in Input) releaseNotice() []string {
	r := in.Report
	if in.ApplyOnMerge || in.NothingDue || len(in.TrustChanged) > 0 || r.Stage != report.Plan || r.Status != report.Planned {
		return nil
	}
	command := "chant components promote --release --to " + r.Env
	if r.Project != "" {
		command += " --member " + r.Project
	}
	why := "because `applyOnMerge` is off"
	if in.byJob { // a CI job cannot see whether its pipeline has an apply job
		why = "unless your pipeline runs `pr-apply`"
	}
	return []string{"**Merging applies nothing**, " + why + ". If no other tool applies, run " + Inline(command) + "."}
}
