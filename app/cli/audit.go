package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/auditing"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// AuditOptions are those of `chant audit`.
type AuditOptions struct {
	JSON         bool `name:"json" help:"Print a JSON document."`
	RequireGates bool `help:"Report a gap for each fan-out, run or Op that deployed without a gate."`
	All          bool `help:"Also list the runs that changed nothing. The JSON document always has them."`
}

// Audit traces every applied commit to its approvals, and fails if there is a gap.
func Audit(ctx context.Context, h *Host, o AuditOptions) error {
	c, err := h.openWith(ctx, "")
	if err != nil {
		return err
	}
	current, err := c.atBase(ctx)
	if err != nil {
		return err
	}
	report, err := auditing.Run(ctx, c.client, current)
	if err != nil {
		return &ExitError{Code: Failed, Err: err}
	}
	if o.RequireGates {
		report.RequireGates()
	}
	if o.JSON {
		err = h.out().json(report)
	} else {
		h.out().printAudit(report, o.All)
	}
	if err == nil && len(report.Gaps) > 0 {
		return &ExitError{Code: Failed}
	}
	return err
}

func (term printer) printAudit(report auditing.Report, all bool) {
	hidden := 0
	hide := func(idle bool) bool {
		if idle && !all {
			hidden++
		}
		return idle && !all
	}
	unfinished := slices.Clone(report.Unfinished)
	lastRules := map[string][]project.CentralRule{}
	for _, a := range report.Applies {
		place := auditPlace(a.Env, a.Project, "")
		rulesBefore := lastRules[place]
		lastRules[place] = a.Central
		unfinished = slices.DeleteFunc(unfinished, func(u auditing.Unfinished) bool {
			earlier := u.Env == a.Env && u.Project == a.Project && u.Timestamp <= a.Timestamp
			if earlier {
				term.printUnfinished(u)
			}
			return earlier
		})
		if hide(a.Changed != nil && len(a.Changed)+len(a.Waivers) == 0) {
			continue
		}
		what := "applied"
		if a.Via == record.ViaNothing {
			what = "nothing left to apply"
		}
		if len(a.Members) > 0 {
			what += " (" + strings.Join(a.Members, ", ") + ")"
		}
		if a.Partial && a.Via == record.ViaNothing {
			what = "in part, " + what
		} else if a.Partial {
			what = "partly " + what
		}
		if a.Correction > 0 {
			what = fmt.Sprintf("drift correction %d: %s", a.Correction, what)
		}
		term.sayf("%s: %s at %s", auditPlace(a.Env, a.Project, a.Commit), what, a.Timestamp)
		term.printChanged(a.Changed)
		term.printApprovals(slices.Concat(a.Approvals, a.Waivers))
		term.printCentral(a.Central, rulesBefore)
	}
	for _, u := range unfinished {
		term.printUnfinished(u)
	}
	for _, d := range report.Deployments {
		if hide(len(d.Changed) == 0) {
			continue
		}
		var roots []string
		for _, r := range d.Roots {
			roots = append(roots, r.Root+": "+string(r.Outcome))
		}
		term.sayf("%s: %s (%s) at %s", auditPlace(d.Env, d.Project, d.Commit), d.Command, strings.Join(roots, ", "), d.Timestamp)
		term.printChanged(d.Changed)
		term.printApprovals(slices.Concat(d.Approvals, d.Waivers))
		if len(d.Ungated) > 0 {
			term.sayf("  ungated: %s", strings.Join(d.Ungated, ", "))
		}
	}
	for _, r := range report.Repairs {
		releasedLock := r.LockID != "" && r.Status == record.RepairDone
		if hide(len(r.Changed)+len(r.Passed) == 0 && !r.Replaced && !releasedLock) {
			continue
		}
		status := string(r.Status)
		if r.Replaced && r.Status != record.RepairDone {
			status = "applied; its dependents: " + status
		}
		term.sayf("%s: %s asked at %s to %s: %s", auditPlace(r.Env, r.Project, ""), r.By, gate.Timestamp(r.At), r.Describe(strconv.Quote), status)
		term.printChanged(r.Changed)
		term.printApprovals(r.Approvals)
	}
	for _, f := range report.Freezes {
		what, roots, reason := "froze", cmp.Or(strings.Join(f.Members, ", "), "all roots"), ""
		if f.Ends {
			what = "unfroze"
		}
		if f.Reason != "" {
			reason = fmt.Sprintf(": %q", f.Reason)
		}
		term.sayf("%s: %s %s %s at %s%s", auditPlace(f.Env, f.Project, ""), f.By, what, roots, gate.Timestamp(f.At), reason)
	}
	for _, r := range report.Rewrites {
		term.sayf("%s: the branch was rewritten and lost %s, at %s", auditPlace(r.Env, r.Project, r.Commit), project.Short(r.Replaced), r.Timestamp)
		for _, commit := range r.Untraced {
			term.sayf("  %s was applied before; its approvals cannot be checked", project.Short(commit))
		}
	}
	for _, r := range report.Redactions {
		term.sayf("ledger: %s redacted values at %s: %q, %s", r.By, r.At, r.Reason, describeSignature(r.Key, r.Listed))
		for _, file := range r.Files {
			term.sayf("  %s", file)
		}
	}
	for _, g := range report.Gaps {
		term.sayf("gap: %s: %s (%s)", cmp.Or(auditPlace(g.Env, g.Project, g.Commit), "ledger"), g.Message, g.Code)
	}
	term.sayf("%s", auditSummary(report, hidden))
}

func auditSummary(report auditing.Report, hidden int) string {
	summary := fmt.Sprintf("audited: applies %d, gaps %d, ledger %s", len(report.Applies), len(report.Gaps), project.Short(report.Ledger))
	if n := len(report.Unfinished); n > 0 {
		summary += fmt.Sprintf("; unfinished runs %d", n)
	}
	if n := len(report.Deployments); n > 0 {
		summary += fmt.Sprintf("; other deployments %d", n)
	}
	if hidden > 0 {
		summary += fmt.Sprintf("; --all lists %d more that changed nothing", hidden)
	}
	return summary
}

func auditPlace(env, projectName, commit string) string {
	return strings.TrimSpace(strings.TrimPrefix(projectName+"/"+env, "/") + " " + project.Short(commit))
}

func (term printer) printUnfinished(u auditing.Unfinished) {
	var roots []string
	for _, r := range u.Changed {
		roots = append(roots, r.Root+": "+string(r.Outcome))
	}
	term.sayf("%s: unfinished %s (%s) at %s", auditPlace(u.Env, u.Project, u.Commit), cmp.Or(u.Cause, "apply"), strings.Join(roots, ", "), u.Timestamp)
	term.printChanged(u.Changed)
	term.printApprovals(slices.Concat(u.Approvals, u.Waivers))
}

// printChanged counts the changes, and names those that removed a resource or belong to a root that did not finish.
func (term printer) printChanged(roots changelog.Roots) {
	if len(roots) == 0 {
		return
	}
	term.sayf("  %s", roots.Describe())
	for _, root := range roots {
		for _, r := range root.Resources {
			action := changeset.Action(r.Action)
			if root.Outcome != record.OutcomeApplied || action == changeset.Delete || action == changeset.Replace || action == changeset.Forget {
				term.sayf("    %s: %s %s (%s)", root.Root, r.Action, record.ChangeName(r.Address, r.Deposed), r.Describe())
			}
		}
	}
}

func (term printer) printApprovals(approvals []auditing.Approval) {
	for _, approval := range approvals {
		signature := describeSignature(approval.Key, approval.Listed)
		switch {
		case approval.Approver == gate.Nobody:
			approval.Approver, signature = "nobody approved", "merged with minApprovals 0"
		case approval.Waived != "" && approval.Rule == "":
			approval.Approver += fmt.Sprintf(" waived %q", approval.Waived)
		case approval.Waived != "":
			approval.Approver += fmt.Sprintf(" waived %q of rule %s", approval.Waived, approval.Rule)
		case approval.Rule != "":
			approval.Approver += " for rule " + approval.Rule
		}
		if approval.Hotfix != "" {
			approval.Approver += fmt.Sprintf(" as a hotfix (%q)", approval.Hotfix)
		}
		if approval.Assumed {
			approval.Approver += " (if they had its team or role, which was not checked)"
		}
		term.sayf("  %s %s, plan %s: %s, %s", approval.Op, approval.Gate, approval.Digest.Short(), approval.Approver, signature)
	}
}

// printCentral prints the server's rules that held for an apply, and those that held only for the previous one.
func (term printer) printCentral(rules, before []project.CentralRule) {
	for _, old := range before {
		if !slices.ContainsFunc(rules, func(r project.CentralRule) bool { return r.Name == old.Name }) {
			term.sayf("  NOT under the server's rule %s, unlike the previous apply: that rule has ended, or the server did not apply this", old.Name)
		}
	}
	for _, rule := range rules {
		term.sayf("  under the server's rule %s, which required %s", rule.Name, rule.Requires(func(people []string) string { return strings.Join(people, " or ") }))
	}
}

func describeSignature(key string, listed bool) string {
	switch {
	case listed:
		return "signed with " + key
	case key != "":
		return "signed with " + key + ", whose owner was not checked"
	}
	return "not signed"
}
