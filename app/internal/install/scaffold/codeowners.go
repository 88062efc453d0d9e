package scaffold

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/cifiles"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/snippet"
)

// ownersRule is an item of x-bot.owners.
type ownersRule struct {
	Name       string `json:"name"`
	CodeOwners string `json:"codeowners"`
	Syntax     string `json:"syntax,omitempty"`
}

// codeOwnersDirs has the directories in which a forge looks, in its order.
var codeOwnersDirs = map[string][]string{
	cifiles.GitHub:  {".github", ".", "docs"},
	cifiles.GitLab:  {".", "docs", ".gitlab"},
	cifiles.Gitea:   {".", "docs", ".gitea"},
	cifiles.Forgejo: {".", "docs", ".gitea", ".forgejo"},
}

// ownersRules returns the ways to read the repository's CODEOWNERS, the most likely first.
func (rd *renderer) ownersRules() []ownersRule {
	forge := rd.result.Forge
	for _, dir := range slices.Concat(codeOwnersDirs[forge], []string{".github", ".gitlab", ".gitea", ".forgejo", ".", "docs"}) {
		rule := ownersRule{Name: "teams", CodeOwners: path.Join(dir, "CODEOWNERS")}
		if !rd.checkout.has(rule.CodeOwners) {
			continue
		}
		if (forge == cifiles.Gitea || forge == cifiles.Forgejo) && (dir == "." || dir == "docs") { // may be another forge's
			return []ownersRule{{rule.Name, rule.CodeOwners, "regexp"}, rule}
		}
		return []ownersRule{rule}
	}
	return nil
}

// proposeOwners renders a new declaration again with the repository's CODEOWNERS, unless that would leave a plan that nobody can approve.
// Of two ways to read the file, it takes the one under which fewer lines have no effect.
func (rd *renderer) proposeOwners(policies []string) {
	rules := rd.ownersRules()
	if rd.existing.workspace != nil || len(rules) == 0 {
		return
	}
	var best *ownersRule
	var fewest []string
	for _, rule := range rules {
		problems, usable := rd.tryOwners(policies, rule)
		if usable && (best == nil || len(problems) < len(fewest)) {
			best = &rule
			fewest = problems
		} else if best == nil {
			rd.ownersProblems = problems
		}
	}
	if best == nil {
		return
	}
	rd.put(rd.existing.workspaceFile, rd.workspaceText(policies, encode(*best)))
	rd.result.CodeOwners = best.CodeOwners
	rd.result.warn("codeowners", "A plan that changes something needs the owners that this file names. An owner cannot approve their own change, so give each line a team or two people.", best.CodeOwners)
	rd.result.warnAboutLines("", fewest)
	rd.warnAboutTeams(best.CodeOwners)
}

var teamName = regexp.MustCompile(`@[\w.-]+/[\w.-]+`)

func (rd *renderer) warnAboutTeams(file string) {
	if forge := rd.result.Forge; forge != cifiles.Gitea && forge != cifiles.Forgejo {
		return
	}
	data, _ := fs.ReadFile(rd.checkout.fsys, file) // it has just loaded
	if teams := teamName.FindAllString(commentLine.ReplaceAllString(string(data), ""), -1); teams != nil {
		rd.result.warn("codeowners", "Add chant's account to each of these teams, or it cannot see their members, and nobody can approve for them.", teams...)
	}
}

func (rd *renderer) tryOwners(policies []string, rule ownersRule) (problems []string, usable bool) {
	pending := rd.result.pending()
	pending[rd.existing.workspaceFile] = []byte(rd.workspaceText(policies, encode(rule)))
	w, err := rd.checkout.load(pending)
	if err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		return []string{first}, false
	}
	problems = declare.RuleWarnings(rd.checkout.dir, w)
	for _, p := range project.Unmatched(w, rd.checkout.survey.Files) {
		problems = append(problems, p.String())
	}
	problems = slices.DeleteFunc(problems, func(text string) bool { return !strings.HasPrefix(text, rule.CodeOwners) })
	return problems, !slices.ContainsFunc(problems, func(text string) bool { return strings.Contains(text, "nobody can approve") })
}

// adviseOwners says how to use a CODEOWNERS that the declaration leaves out.
func (rd *renderer) adviseOwners(d *project.Declaration) {
	rules := rd.ownersRules()
	if len(rules) == 0 || slices.ContainsFunc(d.Bot.Rules, func(r project.Rule) bool { return r.CodeOwners != nil }) {
		return
	}
	rule := rules[0]
	fields := snippet.Object(snippet.Set("name", snippet.Text(rule.Name)), snippet.Set("codeowners", snippet.Text(rule.CodeOwners)), snippet.Set("syntax", snippet.Text(rule.Syntax)))
	block := snippet.In(d.File, snippet.Set("x-bot.owners", snippet.List(fields)))
	rd.result.warn("codeowners", "chant does not use this file yet. To have owners approve the plans of their roots, "+block.Add(), rule.CodeOwners)
	rd.result.warnAboutLines("Correct this first: ", rd.ownersProblems)
}
