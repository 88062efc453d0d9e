package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

func plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// sha abbreviates a commit ID, escaped for Markdown.
func sha(s string) string {
	if len(s) > 12 {
		s = s[:12]
	}
	return Inline(s)
}

// prName is the reference that the forge turns into a link.
func (in Input) prName(n int) string {
	if in.Forge.Kind == engine.GitLab {
		return fmt.Sprintf("!%d", n)
	}
	return fmt.Sprintf("#%d", n)
}

// unit returns the noun for a plan's members: "root" if all are Terraform roots, and otherwise "member". A root that
// could not be planned has the lexicon "chant".
func unit(doc *changeset.Document) string {
	if doc != nil && slices.ContainsFunc(doc.Members, func(m changeset.Member) bool {
		unplanned := m.Lexicon == "chant" && (m.Status == changeset.Failed || len(m.Holes) > 0)
		return m.Lexicon != "" && m.Lexicon != "terraform" && !unplanned
	}) {
		return "member"
	}
	return "root"
}

// cancelledBy says who cancelled a run, or is "". Old reports have that only at the start of their message.
func cancelledBy(r report.Report) string {
	if r.Cancelled != "" || !strings.HasPrefix(r.Message, "cancelled by ") {
		return r.Cancelled
	}
	first, _, _ := strings.Cut(r.Message, "\n")
	return strings.TrimSuffix(first, ".")
}

// cancellation describes a run that did not fail but was cancelled, or returns "".
func cancellation(r report.Report) string {
	if r.Status != report.Failed && r.Status != report.PlanFailed {
		return ""
	}
	if by := cancelledBy(r); by != "" {
		return by
	}
	failed := func(m report.Member) bool {
		return (m.Status == report.MemberFailed || m.Status == report.MemberPlanFailed) && m.Cause != record.Cancelled
	}
	if count(r, report.MemberFailed) > 0 && !slices.ContainsFunc(r.Members, failed) {
		return "cancelled"
	}
	return ""
}

func wasCancelled(r report.Report, m report.Member) bool {
	by := cancelledBy(r) // this text is in the error of each cancelled step
	return m.Cause == record.Cancelled || by != "" && strings.Contains(m.Error, by)
}

// nameList shows the first few of some untrusted names, escaped.
func nameList(names []string, shown int) string {
	parts := make([]string, 0, shown+1)
	for _, n := range names[:min(len(names), shown)] {
		parts = append(parts, Inline(n))
	}
	if rest := len(names) - shown; rest > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", rest))
	}
	return strings.Join(parts, ", ")
}

// handles shows forge accounts the way people write them.
func handles(names []string) []string {
	out := make([]string, len(names))
	for i, n := range names {
		out[i] = "@" + strings.TrimPrefix(short(n), "@")
		if n == cover.UnknownPusher {
			out[i] = n
		}
	}
	return out
}

// people formats principals for display. Those of another forge keep their host.
func people(principals []string) []string {
	out := make([]string, len(principals))
	for i, p := range principals {
		out[i] = short(p)
	}
	return out
}

func short(principal string) string {
	for _, prefix := range []string{"github:", "gitlab:"} {
		if rest, ok := strings.CutPrefix(principal, prefix); ok {
			return rest
		}
	}
	return principal
}

// shortenText bounds a sentence before it is made inert.
func shortenText(s string, limit int) string { return Text(shorten(visible(s), limit)) }

func count(r report.Report, s report.MemberStatus) int {
	n := 0
	for _, m := range r.Members {
		if m.Status == s {
			n++
		}
	}
	return n
}

// waitingMembers counts the members that wait for an output. One no longer does once its round or wave has been
// planned, or everything has applied.
func waitingMembers(r report.Report) int {
	n := 0
	for _, m := range r.Members {
		_, asked := r.LaterOf(m)
		n += one(m.IsHole() && !isQueued(m) && !asked && r.Status != report.Applied)
	}
	return n
}

// shortDigest abbreviates a digest that is only mentioned, and not to be copied.
func shortDigest(s string) string {
	if s == "" {
		return "none"
	}
	return Inline(s + "…")
}
