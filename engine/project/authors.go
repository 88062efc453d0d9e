package project

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// ToolAuthor marks an address in x-bot.authors that belongs to no person.
const ToolAuthor = "tool"

// AuthorsSetting is the name under which a plan lists a change to x-bot.authors.
const AuthorsSetting = "authors"

// addressPattern allows an address without a domain, because git does.
var addressPattern = regexp.MustCompile(`^[^\s\pZ\pC<>*]+$`)

// Authors returns x-bot.authors. d may be nil.
func (d *Declaration) Authors() map[string]string {
	return cmp.Or(orNothing(d).Bot, &Bot{}).Authors
}

func (r *reader) authors(bot object) map[string]string {
	n := bot.node.Get("authors")
	if !r.is(n, Object, bot.field("authors")) {
		return nil
	}
	o := object{r: r, node: n, path: bot.field("authors")}
	authors := map[string]string{}
	for _, f := range n.Fields {
		address := strings.ToLower(f.Name)
		who := o.text(f.Name)
		switch {
		case !addressPattern.MatchString(address):
			o.fail(f.Name, "write one exact address, such as alice@laptop.local", "%q is not a commit address", f.Name)
		case authors[address] != "":
			o.fail(f.Name, "remove one entry; addresses are not case-sensitive", "is listed twice")
		case who != "" && !isAuthor(strings.ToLower(who)):
			o.fail(f.Name, `write "tool", or one account such as github:alice, gitlab:alice or <forge>@<host>:alice`, "%q is not allowed", who)
		}
		authors[address] = canonicalPrincipal(who)
	}
	return authors
}

func isAuthor(who string) bool {
	return who == ToolAuthor || badPrincipal(who) == "" && !strings.Contains(who, ":@")
}

func showAuthors(s approvalSettings) string {
	var entries []string
	for _, address := range slices.Sorted(maps.Keys(s.authors)) {
		entries = append(entries, address+" is "+s.authors[address])
	}
	return cmp.Or(strings.Join(entries, ", "), "none")
}

// moreAuthors reports whether x-bot.authors has a new or changed entry. Either could let a commit's real author approve
// it.
func moreAuthors(old, now approvalSettings) bool {
	for address, who := range now.authors {
		if old.authors[address] != who {
			return true
		}
	}
	return false
}
