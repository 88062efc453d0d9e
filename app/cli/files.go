package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

// The files of a report directory. shownFile has what an approver was shown besides the change set, for `chant approve`.
const (
	planReport  = "pr-plan.json"
	applyReport = "pr-apply.json"
	changeSet   = "change-set.json"
	noteFile    = "pr-note.md"
	shownFile   = "sources.json"
)

// outcome is the result of a stage, from which the report files, the note and the terminal output are made.
type outcome struct {
	report   report.Report
	document []byte
	shown    guards.Shown
	note     note.Input
	forge    engine.ForgeKind // decides the size limit of the note
	env      string           // for the approve command, if the gate does not imply the environment
}

// write leaves the files of an outcome in a directory.
func (proc process) write(dir string, out outcome) error {
	text, err := out.report.JSON()
	if err != nil {
		return fmt.Errorf("writing the report: %w", err)
	}
	shown, err := json.MarshalIndent(out.shown, "", "  ")
	if err != nil {
		return fmt.Errorf("writing the report: %w", err)
	}
	name := planReport
	if out.report.Stage == report.Apply {
		name = applyReport
	}
	dir = proc.path(dir)
	if err := os.MkdirAll(dir, 0o755); err != nil { //nolint:gosec // an artifact's directory
		return fmt.Errorf("making the report's directory: %w", err)
	}
	body := note.Render(out.note, note.Limit(out.forge))
	files := map[string][]byte{name: text, changeSet: out.document, noteFile: []byte(body + "\n"), shownFile: append(shown, '\n')}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil { //nolint:gosec // an artifact
			return fmt.Errorf("writing the report: %w", err)
		}
	}
	proc.stepSummary(body)
	return nil
}

// stepSummary shows the note on the page of a GitHub job, where its runner asks
// for one. It is a help to readers only, so a failure is ignored.
func (proc process) stepSummary(body string) {
	name := proc.env("GITHUB_STEP_SUMMARY")
	if name == "" {
		return
	}
	f, err := os.OpenFile(proc.path(name), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644) //nolint:gosec // the runner reads it
	if err != nil {
		return
	}
	_, _ = f.WriteString(body + "\n\n")
	_ = f.Close()
}

// plannedPull is a planned pull request.
type plannedPull struct {
	plan        planning.PullPlan
	trust       planning.Trust
	target      target
	baseTip     string
	notIsolated bool
}

func (h *Host) finishPlan(ctx context.Context, c *checkout, o PlanOptions, p plannedPull) error {
	r, plan := h.poster(p.target, o.served, p.notIsolated), h.storedPlan(p)
	result := r.CI().PlanResult(ctx, c.client, o.PR, p.target.place(p.plan.Policy.Env), p.plan.Policy, plan)
	out := outcome{report: p.plan.Report, document: p.plan.Report.ChangeSet.JSON(), shown: plan.Shown, note: result.Note, forge: c.job.repo.Instance.Kind}
	out.note.RunURL = c.job.url
	out.note.Warnings = append(out.note.Warnings, h.process().variableWarnings(o.Run.PassEnv)...)
	if p.plan.Policy.Env.ApproveOnReview {
		out.note.Warnings = append(out.note.Warnings, "A job made this plan, so a review alone does not approve it (approveOnReview). Use the approve command.")
	}
	if err := h.process().write(o.Output, out); err != nil {
		return err
	}
	for _, w := range slices.Concat(out.report.Warnings, report.Problems(out.report.Details)) {
		h.out().warnf("%s", w)
	}
	if d := p.trust.Declaration; !p.plan.Policy.OnlyEnv || o.Gate != "" || d == nil || d.Bot == nil || len(d.Bot.Envs) == 0 {
		out.env = out.report.Env
	}
	if c.client.Forge != nil {
		var err error
		out.note.Shown, err = recording.PlansShown(ctx, c.client, o.PR, p.plan)
		if err != nil {
			h.out().warnf("comments cannot approve this plan, because the earlier ones could not be read: %v", err)
		}
		result.Note = out.note
		r.CI().Publish(ctx, c.client, []int{o.PR}, result)
	}
	return h.out().conclude(o.CommonOptions, out)
}

// conclude prints the result and turns it into an exit code.
func (term printer) conclude(o CommonOptions, out outcome) error {
	if o.JSON {
		text, err := out.report.JSON()
		if err != nil {
			return fmt.Errorf("writing the report: %w", err)
		}
		if _, err := (*term.stdout).Write(text); err != nil {
			return fmt.Errorf("writing the report: %w", err)
		}
	} else {
		term.summary(out, o.Output)
	}
	if code := out.report.ExitCode(); code != Done {
		return &ExitError{Code: code}
	}
	return nil
}

// summary is a report in a few lines.
func (term printer) summary(out outcome, dir string) {
	r, unenforced := out.report, out.note.Ask.Unenforced
	counted := r
	if out.note.Report.Stage == report.Apply { // the note's report also counts later waves and earlier plans
		counted = out.note.Report
	}
	_, said := note.Status(counted)
	message := r.Message
	if message != "" && strings.HasSuffix(said, message) {
		said, message = message, "" // print the message once, in place of the status
	}
	if !strings.HasPrefix(said, string(r.Status)+":") {
		said = string(r.Status) + ": " + said
	}
	if omitsEarlierRuns(counted) {
		said += " (not counting earlier runs)"
	}
	term.sayf("%s", said)
	if r.Resumed != nil { // print this first: the message may say that nothing was applied
		term.sayf("applied before this plan was made: %s", strings.Join(r.Resumed.Applied, ", "))
	}
	for _, hotfix := range cmp.Or(r.Green, &report.Green{}).Hotfixes {
		line := report.Line{Op: hotfix.Op, Gate: hotfix.Gate, Digest: hotfix.Digest, Sources: hotfix.Sources, Env: r.Env, Sign: hotfix.Sign}
		if o, known := offerAt(out.note.Asked, line); known {
			term.sayOffer("", "only if "+hotfix.Component+" is a hotfix that cannot wait: ", o)
		}
	}
	if o, known := offerAt(out.note.Asked, r.Line()); known && r.Status == report.Refused { // r.Message has the command
		term.sayHighlights("", o)
	}
	if message != "" {
		term.sayf("%s", message)
	}
	for _, m := range counted.Members {
		term.sayf("  %s: %s", m.Member, memberLine(m))
		if r.Stage == report.Plan || r.Status == report.Refused {
			term.printChanges(r, m.Member, "    ")
		}
	}
	term.passes(r, dir, out.note.Ask, out.note.Asked)
	term.sayGroups(r.Groups, r.Fallbacks)
	if r.Green != nil && r.Status == report.Refused {
		term.sayUncovered(r.Green.Cover)
	}
	if !r.Digest.IsZero() {
		shown := waitingDigest(r)
		term.sayf("digest %s", shown)
		if len(r.Approval.ApprovedBy) > 0 {
			as := ""
			if other := r.Approval.Approved; other != nil && r.Stage == report.Plan {
				as = ", whose approval of " + other.String() + " covers it"
			} else if other != nil {
				as = ", as the rest of " + other.String()
			}
			if slices.ContainsFunc(r.Rounds, func(round report.Round) bool { return round.Roots }) {
				as = ", for the roots that do not wait"
			} else if shown != r.Digest {
				as = ", for the earlier plan " + r.Digest.String() + as
			}
			term.sayf("approved by %s%s", strings.Join(r.Approval.ApprovedBy, ", "), as)
		}
		switch open := r.Stage == report.Plan && r.Status == report.Planned && r.Approval.Status != report.Approved; {
		case open && len(unenforced) > 0:
			term.sayf("nothing can be approved here, since this version does not enforce: %s. Remove the setting, or use a version that enforces it.", strings.Join(unenforced, "; "))
		case open:
			term.sayUncovered(r.Approval.Uncovered)
			if n := len(r.Approval.Partial); r.Approval.Code == gate.CodeAuthor && n > 0 {
				term.sayf("approved by %s, but an unapproved merge in this plan needs an approver who did not write it", strings.Join(r.Approval.Partial, ", "))
			} else if n > 0 {
				term.sayf("%d of %d approvals, by %s", n, out.note.Ask.MinApprovals, strings.Join(r.Approval.Partial, ", "))
			}
			for _, need := range r.Approval.Missing {
				term.sayf("%s", need)
			}
			line := r.Line()
			line.Env, line.Head, line.Base, line.Sign = out.env, r.Head, out.note.BaseTip, out.note.Ask.SignFlags != ""
			term.sayOffer("", toApprove, note.NewOffer(line, note.PlanOf(out.note)))
		}
	}
	term.sayf("report in %s", dir)
}

// omitsEarlierRuns reports whether a resumed apply has no counts for what was applied before it.
func omitsEarlierRuns(r report.Report) bool {
	return r.Status == report.Applied && r.Resumed != nil && !slices.ContainsFunc(r.Members, func(m report.Member) bool {
		return slices.Contains(r.Resumed.Applied, m.Component) && m.Counts != report.Counts{}
	})
}

func (term printer) sayUncovered(rows []report.Cover) {
	for _, row := range rows {
		if row.Status == report.Uncovered {
			term.sayf("  %s is not covered: %s", row.Member, strings.TrimSpace(row.Reason+" "+row.Diff))
		}
	}
}

func memberLine(m report.Member) string {
	line := string(m.Status)
	if m.IsHole() {
		var from []string
		for _, u := range m.UnknownInputs {
			from = append(from, u.From+"."+u.Output)
		}
		if m.Status == report.MemberPlanned {
			line = "waits" // "planned" would say that there is something to read
		}
		if m.Provisional && m.Status == report.MemberPlanned {
			return "provisional (on mock outputs), planned again once " + strings.Join(from, ", ") + " is known"
		}
		line += ", planned once " + strings.Join(from, ", ") + " is known"
		if m.WaitReason != "" {
			line += " (" + m.WaitReason + ")"
		}
		return line
	}
	if len(m.PlannedInputs) > 0 && m.Status == report.MemberPlanned {
		line = "planned with the new value of " + strings.Join(m.PlannedInputs, " and ")
	}
	if m.Previewed && m.Status == report.MemberPlanned {
		line = "planned as a preview"
	}
	for _, part := range []struct {
		n    int
		verb string
	}{{m.Counts.Create, "create"}, {m.Counts.Update, "update"}, {m.Counts.Replace, "replace"}, {m.Counts.Delete, "delete"}} {
		if part.n > 0 {
			line += fmt.Sprintf(", %s %d", part.verb, part.n)
		}
	}
	if m.Error != "" {
		line += ": " + m.Error
	}
	if m.BlockedBy != "" {
		line += ", blocked by " + m.BlockedBy + ", not run"
	}
	return line
}
