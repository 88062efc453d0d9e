package scaffold

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/cifiles"
	"github.com/chant-bot/chant/app/internal/util/settings"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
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
func (s *scanner) ownersRules() []ownersRule {
	forge := s.result.Forge
	for _, dir := range slices.Concat(codeOwnersDirs[forge], []string{".github", ".gitlab", ".gitea", ".forgejo", ".", "docs"}) {
		rule := ownersRule{Name: "teams", CodeOwners: path.Join(dir, "CODEOWNERS")}
		if !s.has(rule.CodeOwners) {
			continue
		}
		if (forge == cifiles.Gitea || forge == cifiles.Forgejo) && (dir == "." || dir == "docs") { // it may be left from another forge
			return []ownersRule{{rule.Name, rule.CodeOwners, "regexp"}, rule}
		}
		return []ownersRule{rule}
	}
	return nil
}

// proposeOwners renders a new declaration again with the repository's CODEOWNERS, unless that would leave a plan that nobody can approve.
// Of two ways to read the file, it takes the one under which fewer lines have no effect.
func (s *scanner) proposeOwners(policies []string) {
	rules := s.ownersRules()
	if s.existing.workspace != nil || len(rules) == 0 {
		return
	}
	var best *ownersRule
	var fewest []string
	for _, rule := range rules {
		problems, usable := s.tryOwners(policies, rule)
		if usable && (best == nil || len(problems) < len(fewest)) {
			best = &rule
			fewest = problems
		} else if best == nil {
			s.ownersProblems = problems
		}
	}
	if best == nil {
		return
	}
	s.put(s.existing.workspaceFile, s.workspaceText(policies, encode(*best)))
	s.result.CodeOwners = best.CodeOwners
	s.warn("codeowners", "A plan that changes something needs the owners that this file names. An owner cannot approve their own change, so give each line a team or two people.", best.CodeOwners)
	s.warnAboutLines("", fewest)
	s.warnAboutTeams(best.CodeOwners)
}

var teamName = regexp.MustCompile(`@[\w.-]+/[\w.-]+`)

func (s *scanner) warnAboutTeams(file string) {
	if forge := s.result.Forge; forge != cifiles.Gitea && forge != cifiles.Forgejo {
		return
	}
	data, _ := fs.ReadFile(s.fsys, file) // it has just loaded
	if teams := teamName.FindAllString(commentLine.ReplaceAllString(string(data), ""), -1); teams != nil {
		s.warn("codeowners", "Add chant's account to each of these teams, or it cannot see their members, and nobody can approve for them.", teams...)
	}
}

func (s *scanner) tryOwners(policies []string, rule ownersRule) (problems []string, usable bool) {
	pending := s.pending()
	pending[s.existing.workspaceFile] = []byte(s.workspaceText(policies, encode(rule)))
	w, err := s.load(pending)
	if err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		return []string{first}, false
	}
	problems = declare.RuleWarnings(s.Dir, w)
	for _, p := range project.Unmatched(w, s.Survey.Files) {
		problems = append(problems, p.String())
	}
	problems = slices.DeleteFunc(problems, func(text string) bool { return !strings.HasPrefix(text, rule.CodeOwners) })
	return problems, !slices.ContainsFunc(problems, func(text string) bool { return strings.Contains(text, "nobody can approve") })
}

// adviseOwners says how to use a CODEOWNERS that the declaration leaves out.
func (s *scanner) adviseOwners(d *project.Declaration) {
	rules := s.ownersRules()
	if len(rules) == 0 || slices.ContainsFunc(d.Bot.Rules, func(r project.Rule) bool { return r.CodeOwners != nil }) {
		return
	}
	rule := rules[0]
	fields := settings.Object(settings.Set("name", settings.Text(rule.Name)), settings.Set("codeowners", settings.Text(rule.CodeOwners)), settings.Set("syntax", settings.Text(rule.Syntax)))
	block := settings.In(d.File, settings.Set("x-bot.owners", settings.List(fields)))
	s.warn("codeowners", "chant does not use this file yet. To have owners approve the plans of their roots, "+block.Add(), rule.CodeOwners)
	s.warnAboutLines("Correct this first: ", s.ownersProblems)
}

func (s *scanner) warnAboutLines(prefix string, problems []string) {
	const shown = 10
	for _, problem := range problems[:min(len(problems), shown)] {
		s.warn("codeowners", prefix+problem)
	}
	if len(problems) > shown {
		s.warn("codeowners", "CODEOWNERS has more such lines. Once the declaration uses it, chant workspace check lists them.")
	}
}
