package cover

import "strings"

// UnknownAuthor is the prefix, in a list of authors, of an email address that belongs to no known account.
const UnknownAuthor = "unresolved:"

// UnknownPusher stands, in a list of authors, for the account behind a direct push if the forge does not name it.
const UnknownPusher = "an unknown pusher"

// Unknown returns the addresses among the merge's authors that belong to no known account.
func (i Included) Unknown() (addresses []string) {
	for _, author := range i.Authors {
		if address, unknown := strings.CutPrefix(author, UnknownAuthor); unknown {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

func (i Included) whyUnknown() string {
	return "the plan includes " + i.Name + ", which has no valid approval and was written by " + strings.Join(i.Unknown(), ", ") +
		", whose account is not known; link the address to an account, or map it in x-bot.authors"
}
