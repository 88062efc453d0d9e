package note

import (
	"strings"

	"github.com/chant-bot/chant/engine/report"
)

// Highlight is something that an approver must see by name, as plain text.
type Highlight struct{ What, Name, Member, Extra string }

// Highlights lists what a plan destroys, replaces, imports and runs, as its note does.
func Highlights(r report.Report) []Highlight { return Offer{plan: r}.Highlights() }

func highlights(set nameSet) (all []Highlight) {
	for _, kind := range set {
		for _, n := range kind.items {
			extra := strings.TrimSuffix(strings.TrimPrefix(unmarked(n.extra), " ("), ")")
			if extra != "" && n.from != "" {
				extra += "; "
			}
			all = append(all, Highlight{What: kind.verb, Name: n.plainName, Member: n.plainMember, Extra: extra + unmarked(n.from)})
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
