package note

import (
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// centralNotices say which requirements come from the central rules.
func (in Input) centralNotices() []string {
	_, waits := in.waiting()
	open := in.Report.Stage == report.Plan && in.Report.Status == report.Planned && !in.NothingDue
	if in.Progress != "" || !waits && !open {
		return nil
	}
	return in.centralRequirements()
}

func (in Input) centralRequirements() (notices []string) {
	people := func(principals []string) string { return oneOf(handles(in.here(principals))) }
	for _, rule := range in.Ask.Central {
		notices = append(notices, "The server's rule "+Inline(rule.Name)+" requires "+rule.Requires(people)+". This repository cannot change that; ask "+Text(rule.Contact)+".")
	}
	return notices
}

func oneOf(names []string) string {
	if len(names) > 1 {
		return "one of " + nameList(names, 10)
	}
	return nameList(names, 1)
}

// mapsAuthors returns whom to ask to map an email address to a user, or "" if the repository can do so itself.
func mapsAuthors(rules []project.CentralRule) string {
	for _, rule := range rules {
		if rule.RequireReview {
			return Text(rule.Contact)
		}
	}
	return ""
}

// unreachableRule returns a central rule that needs more approvers than the declaration lists, or nil.
func (a Ask) unreachableRule() *project.CentralRule {
	for _, rule := range a.Central {
		if (project.Env{Approvers: a.Approvers, MinApprovals: rule.MinApprovals}).QuorumUnreachable() {
			return &rule
		}
	}
	return nil
}
