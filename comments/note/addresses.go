package note

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/report"
)

// blockedByAddress reports whether an open pull request has an author without a known account.
// After the merge, the note keeps its approve line, which works once the address is linked.
func (in Input) blockedByAddress() bool {
	return len(in.Ask.Unknown) > 0 && in.Report.Stage == report.Plan
}

// unknownAuthors returns the addresses without a known account in the change and in the unapproved merges under it.
func (in Input) unknownAuthors() []string {
	all := slices.Concat(in.Ask.Unknown, in.Report.Approval.UnknownAuthors)
	slices.Sort(all)
	return slices.Compact(all)
}

// whyUnknown explains unknownAuthors, which must not be empty, and how to resolve them.
func (in Input) whyUnknown() string {
	addresses := in.unknownAuthors()
	account := strings.Replace(in.placeholder(), "<you>", "<login>", 1)
	text := "No account is known for " + nameList(addresses, 5) + ", so any approver could be that author, and no approval counts for their changes. " +
		"Link the address to its account, or use a separate pull request to map it to " + Inline(account) + " or `tool` in `x-bot.authors`."
	switch {
	case in.Report.Stage != report.Plan:
		return text + " Then approve."
	case in.blockedByAddress():
		return text + " Then comment `chant plan`. You can also rewrite the commits with a linked address."
	}
	return text + " Then comment `chant plan`."
}

// addressNotices returns whyUnknown, unless the note has it as the reason that nobody can approve.
func (in Input) addressNotices() []string {
	_, waits := in.waiting()
	open := in.Report.Stage == report.Plan && in.Report.Status == report.Planned
	if len(in.unknownAuthors()) == 0 || in.Progress != "" || !waits && !open || waits && in.blockedByAddress() {
		return nil
	}
	return []string{in.whyUnknown()}
}
