package rulecheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/central"
)

// Report is what proposed central rules would affect.
type Report struct {
	// Repositories has those with an environment to list, or with a problem.
	Repositories []Repository `json:"repositories"`
	// Problems say why repositories may be missing.
	Problems []string `json:"problems,omitempty"`
	// Unused names the rules that select no environment.
	Unused []string `json:"unused,omitempty"`
}

// Repository is a served repository.
type Repository struct {
	Name  string `json:"name"`
	Forge string `json:"forge"`
	Envs  []Env  `json:"envs,omitempty"`
	// Problems say what could not be read.
	Problems []string `json:"problems,omitempty"`
}

// Env is an environment whose rules would change, or that could not apply under them.
type Env struct {
	Name        string             `json:"name"`
	Branch      string             `json:"branch"`
	Changes     []central.Impact   `json:"changes,omitempty"`
	CannotApply []central.Obstacle `json:"cannotApply,omitempty"`
	Warnings    []central.Obstacle `json:"warnings,omitempty"`
	Pulls       []Pull             `json:"pulls,omitempty"`
	Merges      []Merge            `json:"merges,omitempty"`
}

// PlanState says what the server has stored for the head of a pull request.
type PlanState string

// The states of a plan. Approvals are evaluated only for Planned.
const (
	Planned   PlanState = "planned"
	Failed    PlanState = "failed"
	Unplanned PlanState = "none"
)

// Pull is an open pull request in one environment and workspace project.
type Pull struct {
	Number  int       `json:"number"`
	Title   string    `json:"title"`
	Project string    `json:"member,omitempty"`
	Plan    PlanState `json:"plan"`
	// ApprovedNow reports that it lacks nothing under the present rules.
	ApprovedNow bool     `json:"approvedNow"`
	Lacks       []string `json:"lacks,omitempty"`
	// CheckedBy names the rules whose policy will check it again.
	CheckedBy []string `json:"checkedBy,omitempty"`
}

// Merge is a merged pull request that has not applied.
type Merge struct {
	Number  int    `json:"number"`
	Title   string `json:"title"`
	Project string `json:"member,omitempty"`
	Status  string `json:"status"`
}

// Failed reports that something could not be read, or that an environment could not apply.
func (r Report) Failed() bool {
	return len(r.Problems) > 0 || slices.ContainsFunc(r.Repositories, func(repo Repository) bool {
		return len(repo.Problems) > 0 || slices.ContainsFunc(repo.Envs, func(e Env) bool { return len(e.CannotApply) > 0 })
	})
}

// lines collects indented text. Each entry stays on one line, so that a title cannot pass for more of the report.
type lines struct{ strings.Builder }

func (l *lines) addf(depth int, format string, args ...any) {
	text := strings.ReplaceAll(note.Visible(fmt.Sprintf(format, args...)), "\n", " ")
	l.WriteString(strings.Repeat("  ", depth) + text + "\n")
}

// Text renders the report for a terminal.
func (r Report) Text() string {
	var out lines
	var changed, stopped, lacking, waiting int
	problems := len(r.Problems)
	severalForges := slices.ContainsFunc(r.Repositories, func(repo Repository) bool { return repo.Forge != r.Repositories[0].Forge })
	for _, repo := range r.Repositories {
		name := repo.Name
		if severalForges {
			name = repo.Forge + "/" + name
		}
		out.addf(0, "%s", name)
		for _, problem := range repo.Problems {
			out.addf(1, "NOT READ: %s", problem)
		}
		problems += len(repo.Problems)
		for _, env := range repo.Envs {
			out.env(env)
			changed += min(1, len(env.Changes))
			stopped += min(1, len(env.CannotApply))
			waiting += len(env.Merges)
			for _, p := range env.Pulls {
				lacking += min(1, len(p.Lacks))
			}
		}
		out.addf(0, "")
	}
	for _, problem := range r.Problems {
		out.addf(0, "NOT READ: %s", problem)
	}
	for _, rule := range r.Unused {
		out.addf(0, "WARNING: rule %s selects no environment; check its repositories and envs", rule)
	}
	if len(r.Repositories)+problems == 0 {
		return out.String() + "The rules are valid, and would change no environment.\n"
	}
	out.addf(0, "The rules are valid. Environments that would change: %d, that could not apply: %d. Open plans that would lack something: %d. Waiting merges: %d. Not read: %d.",
		changed, stopped, lacking, waiting, problems)
	return out.String()
}

func (l *lines) env(env Env) {
	l.addf(1, "%s (branch %s)", env.Name, env.Branch)
	for _, c := range env.Changes {
		l.change(c)
	}
	for _, o := range env.CannotApply {
		l.addf(2, "COULD NOT APPLY: %s", o.Message)
		l.addf(3, "Fix: %s", o.Fix)
	}
	for _, o := range env.Warnings {
		l.addf(2, "WARNING: %s", o.Message)
		l.addf(3, "Fix: %s", o.Fix)
	}
	for _, p := range env.Pulls {
		l.pull(p)
	}
	for _, m := range env.Merges {
		l.addf(2, "merged #%d%s: %s", m.Number, inProject(m.Project), m.Title)
		l.addf(3, "has not applied, so these rules would hold for it; now: %s", m.Status)
	}
}

func (l *lines) change(c central.Impact) {
	mark := ""
	if c.WarnOnly {
		mark = " (only warns; shown as if it were enforced)"
	}
	l.addf(2, "rule %s%s", c.Rule, mark)
	for _, phrase := range c.Required {
		l.addf(3, "would require %s", phrase)
	}
	for _, phrase := range c.NoLongerRequired {
		l.addf(3, "would no longer require %s", phrase)
	}
	for _, key := range c.Changed {
		if key == "warnOnly" {
			l.addf(3, "is enforced now, and would no longer be")
		} else {
			l.addf(3, "would change its %s", key)
		}
	}
}

func (l *lines) pull(p Pull) {
	l.addf(2, "open #%d%s: %s", p.Number, inProject(p.Project), p.Title)
	switch {
	case p.Plan == Failed:
		l.addf(3, "its plan failed; the next one would be under these rules")
	case p.Plan == Unplanned:
		l.addf(3, "the server has no plan of its head")
	case len(p.Lacks) == 0:
		l.addf(3, "would lack no approval")
	case p.ApprovedNow:
		l.addf(3, "is approved now, but would lack:")
	default:
		l.addf(3, "is not approved now, and would lack:")
	}
	for _, lack := range p.Lacks {
		l.addf(4, "%s", lack)
	}
	for _, rule := range p.CheckedBy {
		l.addf(3, "the policy of rule %s will check it again", rule)
	}
}

func inProject(projectName string) string {
	if projectName == "" {
		return ""
	}
	return " in " + projectName
}
