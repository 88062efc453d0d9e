package scaffold

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/cifiles"
)

// remoteParts finds the host and the repository's name in a URL or an scp-style address.
var remoteParts = regexp.MustCompile(`^(?:\w+://)?(?:[^/]*@)?([^/:]*).*?([^/:]+?)(?:\.git)?/?$`)

func (s *scanner) remote() (host, name string) {
	if m := remoteParts.FindStringSubmatch(s.Survey.Remote); m != nil {
		return strings.ToLower(m[1]), m[2]
	}
	return "", ""
}

// forge tells the forge by the remote's host, and then by the CI files.
func (s *scanner) forge() string {
	host, _ := s.remote()
	holds := func(dir string) bool { return len(s.filesIn(dir+"/workflows")) > 0 }
	for _, name := range []string{cifiles.GitHub, cifiles.GitLab, cifiles.Forgejo, cifiles.Gitea} {
		if strings.Contains(host, name) {
			return name
		}
	}
	switch {
	case host == "codeberg.org", holds(".forgejo"):
		return cifiles.Forgejo
	case holds(".gitea"):
		return cifiles.Gitea
	case s.has(".gitlab-ci.yml"):
		s.warnGuessedForge(holds(".github"), "GitLab")
		return cifiles.GitLab
	case holds(".github"):
		s.warnGuessedForge(true, "GitHub")
		return cifiles.GitHub
	}
	return ""
}

func (s *scanner) warnGuessedForge(doubtful bool, name string) {
	if doubtful && s.existing.workspace == nil {
		s.warn("forge", "The remote does not tell the forge, so checks are named as on "+name+". On another forge no commit would become green: run again with --force --forge NAME.")
	}
}

func (s *scanner) readChecks() {
	r := s.result
	if r.Forge = s.Forge; r.Forge == "" {
		r.Forge = s.forge()
	}
	workflows := cifiles.Read(s.fsys, cmp.Or(r.Forge, cifiles.GitHub), r.Branch)
	r.Required = append(r.Required, cifiles.Required(workflows)...)
	r.GreenOnMerge = len(r.Required) == 0
	for _, w := range workflows {
		for _, c := range w.Checks {
			if c.Unfit != "" {
				r.OtherChecks = append(r.OtherChecks, OtherCheck{c, w.File})
			}
		}
		s.warnAboutWorkflow(w)
	}
	if s.existing.workspace != nil {
		s.keepDeclaredChecks()
	}
	for _, file := range slices.Sorted(maps.Keys(otherCI)) {
		if s.has(file) {
			s.warn("ci-unread", s.unreadCI(), file)
		}
	}
}

func (s *scanner) warnAboutWorkflow(w cifiles.Workflow) {
	if w.Err != nil {
		s.warn("ci-unread", "A CI file could not be read: "+w.Err.Error())
	}
	if len(w.Unread) > 0 {
		s.warn("ci-unread", s.unreadCI(), w.Unread...)
	}
	if w.OnTags && s.result.Forge != cifiles.GitLab { // there the server's tags skip CI
		s.warn("ci-on-tags", "These workflows would run again for each ci/* tag that chant pushes. Give on.push a branches filter, or tags-ignore: ['ci/**'].", w.File)
	}
	for _, job := range w.Applies {
		s.addApplier("CI job "+job, w.File)
		s.warn("ci-applies", "These jobs already apply Terraform, without chant's approvals. Remove them when chant takes over.", w.File+": "+job)
	}
}

// keepDeclaredChecks reports what the declaration requires. A check that it lacks may have
// been removed on purpose, so it is only pointed out.
func (s *scanner) keepDeclaredChecks() {
	r, found := s.result, s.result.Required
	r.Required, r.GreenOnMerge = []string{}, false
	if green := s.existing.workspace.Declaration.Green; green != nil {
		r.GreenOnMerge = green.OnMerge
		for _, phase := range green.Require {
			r.Required = append(r.Required, green.Phases[phase].Runs...)
		}
	}
	for _, name := range found {
		if !slices.ContainsFunc(r.Required, func(pattern string) bool { return cifiles.Overlap(pattern, name) }) {
			s.warn("check-not-required", "Every push runs these checks, but ci.green does not require them.", name)
		}
	}
}
