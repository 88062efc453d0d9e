package note

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/report"
)

// Highlight is something that an approver must see by name, as plain text.
type Highlight struct{ What, Name, Member, Extra string }

// Highlights lists what a plan destroys, replaces, imports and runs, as its note does.
func Highlights(r report.Report) (all []Highlight) {
	for _, kind := range slices.Concat(lossNames(r), codeNames(r), nameSet{importNames(r)}) {
		for _, n := range kind.items {
			extra := strings.TrimSuffix(strings.TrimPrefix(unmarked(n.extra), " ("), ")")
			all = append(all, Highlight{What: kind.verb, Name: n.plainName, Member: n.plainMember, Extra: extra})
		}
	}
	return all
}

// Notices returns what a note says above its plan, as plain text.
func Notices(in Input) string { return unmarked(strings.Join(notices(in.local()), " ")) }

// Cancelled reports whether a run ended because of a cancel, as its note says.
func Cancelled(r report.Report) bool { return cancellation(r) != "" }

// MemberCancelled reports whether a cancel stopped a member.
func MemberCancelled(r report.Report, m report.Member) bool { return wasCancelled(r, m) }

var unmarked = strings.NewReplacer("`", "", "**", "").Replace
