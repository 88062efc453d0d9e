package applygates

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/project"
)

// assistants are the addresses with which coding assistants sign commits.
var assistants = []string{
	"aider@aider.chat",
	"amp@ampcode.com",
	"codex@openai.com",
	"cursoragent@cursor.com",
	"noreply@anthropic.com",
	"noreply@openai.com",
	"noreply@opencode.ai",
	"openhands@all-hands.dev",
}

// copilot matches the addresses of GitHub's Copilot, which appear on other forges too.
var copilot = regexp.MustCompile(`^(\d+\+)?copilot@users\.noreply\.github\.com$`)

func isAssistant(address string) bool {
	return copilot.MatchString(address) || slices.Contains(assistants, address)
}

// HasUnknown reports whether one of the authors is an email address without a known account.
func HasUnknown(authors []string) bool { return len(AuthorsRule(authors).Unresolved) > 0 }

// Resolve replaces each unknown email address among the authors with its user, and removes those of tools. owners maps
// an address to a principal or [project.ToolAuthor]. The result is sorted.
func Resolve(authors []string, owners map[string]string) []string {
	resolved := []string{}
	for _, author := range authors {
		address, unknown := strings.CutPrefix(author, UnresolvedAuthor)
		switch {
		case !unknown:
			resolved = append(resolved, author)
		case owners[address] == project.ToolAuthor, isAssistant(address):
		case owners[address] != "":
			resolved = append(resolved, owners[address])
		default:
			resolved = append(resolved, author)
		}
	}
	slices.Sort(resolved)
	return slices.Compact(resolved)
}

// MappedAuthors returns the x-bot.authors entries, from email address to user, on which d agrees with every declaration
// in held: the earlier ones that are still in force. It omits accounts of other forges, because mapping an author to
// one would exclude no approver.
func MappedAuthors(loginOf func(principal string) (login string, ours bool), d *project.Declaration, held ...*project.Declaration) map[string]string {
	owners := maps.Clone(d.Authors())
	maps.DeleteFunc(owners, func(address, who string) bool {
		_, ours := loginOf(who)
		differs := func(earlier *project.Declaration) bool { return earlier.Authors()[address] != who }
		otherForge := !ours && who != project.ToolAuthor
		return otherForge || slices.ContainsFunc(held, differs)
	})
	return owners
}

// OnlyMapsAuthors reports whether x-bot.authors is all that a plan changes. nothing marks the members with an empty
// plan.
func OnlyMapsAuthors(doc *changeset.Document, nothing map[string]bool) bool {
	rules := doc.EntriesOf(project.RulesMember)
	otherRule := func(e changeset.Entry) bool { return e.Address != "rule."+project.AuthorsSetting }
	otherMember := func(name string) bool { return name != project.RulesMember && !nothing[name] }
	return len(rules) > 0 && !slices.ContainsFunc(rules, otherRule) && !slices.ContainsFunc(MembersOf(doc), otherMember)
}
