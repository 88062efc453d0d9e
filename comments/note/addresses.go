package note

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/report"
)

// blockedByAddress reports whether an open pull request has an author whose email address belongs to no known account.
// After the merge it is false, so the note keeps its approve command, which works once the address is linked.
func (in Input) blockedByAddress() bool {
	return len(in.Ask.Unknown) > 0 && in.Report.Stage == report.Plan
}

// unknownAuthors returns the email addresses without a known account, in the change and in the unapproved merges that
// its plan includes.
func (in Input) unknownAuthors() []string {
	all := slices.Concat(in.Ask.Unknown, in.Report.Approval.UnknownAuthors)
	slices.Sort(all)
	return slices.Compact(all)
}

// whyUnknown explains unknownAuthors, which must not be empty, and how to resolve them.
func (in Input) whyUnknown() string {
	addresses := in.unknownAuthors()
	account := strings.Replace(in.placeholder(), "<you>", "<login>", 1)
	text := "No account is known for " + nameList(addresses, 5) + ", so any approver could be that author, and no approval counts for their changes. "
	if contact := mapsAuthors(in.Ask.Central); contact != "" {
		text += "Link the address to its account, or ask " + contact + " to map it on the server."
	} else {
		text += "Link the address to its account, or use a separate pull request to add " + authorsBlock(addresses, account) + " to " +
			Inline(cmp.Or(in.Ask.DeclaredIn, "chant.workspace.json")) + ". For an address that belongs to no person, write `tool`."
	}
	switch {
	case in.Report.Stage != report.Plan:
		return text + " Then approve."
	case in.blockedByAddress():
		return text + " Then comment `chant plan`. You can also rewrite the commits with a linked address."
	}
	return text + " Then comment `chant plan`."
}

// authorsBlock returns an x-bot.authors setting to paste, which maps the first five email addresses to an account.
func authorsBlock(addresses []string, account string) string {
	var entries []string
	for _, address := range addresses[:min(len(addresses), 5)] {
		entries = append(entries, strconv.Quote(address)+":"+strconv.Quote(account))
	}
	return span(`{"x-bot":{"authors":{`+strings.Join(entries, ",")+`}}}`, 10*maxName)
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
