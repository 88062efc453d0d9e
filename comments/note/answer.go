package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/report"
)

// Approved is the reply to a recorded approval, for when a reaction cannot be given or the approval covers less than it
// seems to. holes are the members that have no plan yet, because they wait for an output. members is the total number.
func Approved(op, gate string, d digest.Digest, holes []string, members int) string {
	return fmt.Sprintf("Counted: plan %s is approved at %s.\n", shortDigest(d.Short()), Inline(op+" "+gate)) + CoversNothing(holes, members)
}

// TakenBack is the reply to a recorded revocation, for when a reaction cannot be given.
func TakenBack(op, gate string) string {
	return fmt.Sprintf("Revoked: no earlier approval counts at %s any more.\n", Inline(op+" "+gate))
}

// Withheld is the reply to an approval of a plan that is not stored, because the part named by what looks like a
// secret.
func Withheld(op, gate, what string) string {
	return fmt.Sprintf("Counted at %s, and there only: the plan shows what looks like a secret at %s, so it is not written to the ledger, and no merge can count as approved by it.\n\n"+
		"Mark the value sensitive and approve the new plan, or approve again at the gate of the green commit.\n", Inline(op+" "+gate), Inline(what))
}

// PushRefused answers an approval of a pull request's plan that the forge would not let chant store.
func PushRefused(op, gate string) string {
	return fmt.Sprintf("Counted at %s, and there only: the forge refused a push with this plan, as it does if it finds a secret. The plan is not written to the ledger, and no merge can count as approved by it.\n\n"+
		"Mark the value sensitive and approve the new plan, or approve again at the gate of the green commit.\n", Inline(op+" "+gate))
}

// ActNow is the short comment that asks one user or team to act, because editing the note notifies nobody. who is a
// login or org/team, and is the only mention in it. noteURL may be empty.
func ActNow(in Input, who, noteURL string) string {
	r := in.Report
	what, o := "plan "+Inline(r.Digest.Short()), in.mainOffer()
	if a, ok := waitingAt(r); ok {
		what = a.name + ", plan " + Inline(a.line.Digest.Short()) + ","
		o = in.offerAt(a.line)
	}
	doc := o.Document()
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s for %s waits for your approval", Mention(who), what, Inline(r.Env))
	if t := changes.Count(doc); doc != nil {
		fmt.Fprintf(&b, ": %d to destroy, %d to replace, %d to create, %d to update", t.Delete, t.Replace, t.Create, t.Update)
	}
	b.WriteString(".")
	if l := link("The note", noteURL); l != "" {
		b.WriteString(" " + l + " has the plan and the line to copy.")
	}
	return b.String() + "\n" + o.inComment(in.RunURL)
}

// Help lists the commands. app is the account that may be mentioned instead of
// "chant"; empty when there is none.
func Help(app string) string {
	first := "One command a line, first word " + Inline("chant") + " or " + Inline("/chant")
	if app != "" {
		first += " or " + Inline("@"+app)
	}
	return first + ", in plain text: not in a quote, list or code block.\n\n" + Fence("", strings.Join([]string{
		"chant approve <code>                               approve the plan that the note shows with this code",
		"chant approve [<op> <gate>] --plan <full digest>   approve exactly this plan",
		"    [--sources <full hash>]                        on the same line: only with this code",
		"chant waive <finding> --plan <digest>              waive one denial of a policy that you own",
		"chant grant <env> <entry> <id>                     let a new root use credentials that you own",
		"chant revoke [<op> <gate>]                         revoke every approval of a gate",
		"chant plan                                         plan again",
		"chant plan <full head sha>                         plan a fork at this commit",
		"chant apply                                        after the merge: resume this pull request's roots",
		"chant apply <env> [<root>...]                      resume the named ones, from any pull request",
		"chant cancel                                       stop the queued or running plan or apply",
		"chant explain [<member>]                           explain the current status",
		"chant freeze <env> [<root>...] --reason <text>     stop applies (approvers, administrators)",
		"chant unfreeze <env> [<root>...]                   resume them",
		"chant replace <env> <root> <address>...            plan a replacement",
		"chant correct <env> <root>                         plan a drift correction",
		"chant unlock <env> <root> --lock-id <id>           release a Terraform state lock (administrators)",
		"chant unlock                                       release a stale lease (administrators)",
		"chant unlock <id>                                  unlock roots after an interrupted apply (administrators)",
		"chant help                                         this list",
	}, "\n"))
}

// Explain is the reply to "chant explain": the state of the pull request, or of one member of its plan, and the reason.
func Explain(in Input, member string) string {
	in = in.local()
	r := in.Report
	if in.Progress != "" && len(r.Members) == 0 {
		return heading(in) + ".\n"
	}
	if member != "" {
		for _, m := range r.Members {
			if m.Member == member || m.Component == member {
				return explainMember(in, m)
			}
		}
		return "No " + unit(r.ChangeSet) + " " + Inline(member) + " in this plan. It has: " + nameList(memberNames(r.Members), 30) + ".\n"
	}
	var b strings.Builder
	b.WriteString(heading(in) + ".\n\n")
	for _, n := range notices(in) {
		b.WriteString("> " + n + "\n\n")
	}
	for i, wave := range r.Selection.Waves[:min(len(r.Selection.Waves), 30)] {
		fmt.Fprintf(&b, "- wave %d: %s\n", i+1, nameList(wave, 20))
	}
	fmt.Fprintf(&b, "- changed: %s\n- because they depend on these: %s\n", listOrNone(r.Selection.Changed), listOrNone(r.Selection.Dependents))
	if _, _, _, asks := AskedFor(in); asks {
		b.WriteString("- " + in.needs(in.Ask, in.unmet()) + "\n" + whyWaiting(r))
	}
	return b.String() + "\n" + unclaimed(r)
}

// NotGreen is the part of the answer to "chant explain" that says which checks a
// merge waits for, "" when none.
func NotGreen(commit string, w green.Waits) string {
	var b strings.Builder
	for _, line := range []struct {
		names []string
		words string
	}{
		{w.Failed, "failed"}, {w.Running, "not finished yet"}, {w.Missing, "required, and the commit has no check of that name"},
		{w.Others, "present, but not required"},
	} {
		if len(line.names) > 0 {
			fmt.Fprintf(&b, "- %s: %s\n", line.words, nameList(line.names, 20))
		}
	}
	if b.Len() == 0 {
		return ""
	}
	return "The merge, " + sha(commit) + ", is not green yet. Its checks:\n\n" + b.String()
}

func explainMember(in Input, m report.Member) string {
	r := in.Report
	var b strings.Builder
	fmt.Fprintf(&b, "%s, component %s, is %s.\n\n", Inline(m.Member), Inline(m.Component), statusWord(m.Status))
	switch {
	case slices.Contains(r.Selection.Changed, m.Component):
		b.WriteString("- selected because its files changed\n")
	case slices.Contains(r.Selection.Dependents, m.Component):
		b.WriteString("- selected because it depends on what changed\n")
	}
	if m.PlanDigest != nil {
		fmt.Fprintf(&b, "- its plan is %s: %d to create, %d to update, %d to replace, %d to destroy\n",
			Inline(m.PlanDigest.String()), m.Counts.Create, m.Counts.Update, m.Counts.Replace, m.Counts.Delete)
	}
	if s := remarks(in, m); s != "" {
		b.WriteString("- " + s + "\n")
	}
	if m.Error != "" {
		b.WriteString("\n" + errorBlock(m.Error, 3000))
	}
	if r.ChangeSet != nil {
		if titles := titlesOf(r.ChangeSet.EntriesOf(m.Member)); titles != "" {
			b.WriteString("\n" + Fence("diff", titles))
		}
	}
	return b.String()
}

func titlesOf(entries []changeset.Entry) string {
	const shown = 60
	var titles []string
	for _, e := range entries {
		if changes.Changing(e) {
			titles = append(titles, shorten(changes.Title(e), maxName))
		}
	}
	if rest := len(titles) - shown; rest > 0 {
		titles = append(titles[:shown:shown], fmt.Sprintf("and %d more", rest))
	}
	return strings.Join(titles, "\n")
}

func memberNames(members []report.Member) []string {
	var names []string
	for _, m := range members {
		names = append(names, m.Member)
	}
	return names
}

func listOrNone(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	return nameList(names, 20)
}
