package scaffold

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/cifiles"
)

// ciReader finds the forge, and the CI checks that a commit must pass.
type ciReader struct {
	checkout   *checkout
	existing   *existing
	result     *findings
	givenForge string // overrides the forge that is detected from the remote
}

// remoteParts finds the host and the repository's name in a URL or an scp-style address.
var remoteParts = regexp.MustCompile(`^(?:\w+://)?(?:[^/]*@)?([^/:]*).*?([^/:]+?)(?:\.git)?/?$`)

// forge tells the forge by the remote's host, and then by the CI files.
func (ci *ciReader) forge() string {
	host, _ := ci.checkout.remote()
	holds := func(dir string) bool { return len(ci.checkout.filesIn(dir+"/workflows")) > 0 }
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
	case ci.checkout.has(".gitlab-ci.yml"):
		ci.warnGuessedForge(holds(".github"), "GitLab")
		return cifiles.GitLab
	case holds(".github"):
		ci.warnGuessedForge(true, "GitHub")
		return cifiles.GitHub
	}
	return ""
}

func (ci *ciReader) warnGuessedForge(doubtful bool, name string) {
	if doubtful && ci.existing.workspace == nil {
		ci.result.warn("forge", "The remote does not tell the forge, so checks are named as on "+name+". On another forge no commit would become green: run again with --force --forge NAME.")
	}
}

func (ci *ciReader) readChecks() {
	r := ci.result
	r.Forge = ci.givenForge
	if r.Forge == "" {
		r.Forge = ci.forge()
	}
	workflows := cifiles.Read(ci.checkout.fsys, cmp.Or(r.Forge, cifiles.GitHub), r.Branch)
	r.Required = append(r.Required, cifiles.Required(workflows)...)
	r.GreenOnMerge = len(r.Required) == 0
	for _, w := range workflows {
		for _, c := range w.Checks {
			if c.Unfit != "" {
				r.OtherChecks = append(r.OtherChecks, OtherCheck{c, w.File})
			}
		}
		ci.warnAboutWorkflow(w)
	}
	if ci.existing.workspace != nil {
		ci.keepDeclaredChecks()
	}
	for _, file := range slices.Sorted(maps.Keys(otherCI)) {
		if ci.checkout.has(file) {
			ci.result.warn("ci-unread", ci.unreadCI(), file)
		}
	}
}

func (ci *ciReader) warnAboutWorkflow(w cifiles.Workflow) {
	if w.Err != nil {
		ci.result.warn("ci-unread", "A CI file could not be read: "+w.Err.Error())
	}
	if len(w.Unread) > 0 {
		ci.result.warn("ci-unread", ci.unreadCI(), w.Unread...)
	}
	if w.OnTags && ci.result.Forge != cifiles.GitLab { // on GitLab, the server's tags skip CI
		ci.result.warn("ci-on-tags", "These workflows would run again for each ci/* tag that chant pushes. Give on.push a branches filter, or tags-ignore: ['ci/**'].", w.File)
	}
	for _, job := range w.Applies {
		ci.result.addApplier("CI job "+job, w.File)
		ci.result.warn("ci-applies", "These jobs already apply Terraform, without chant's approvals. Remove them when chant takes over.", w.File+": "+job)
	}
}

// keepDeclaredChecks reports what the declaration requires. A check that it lacks may have
// been removed on purpose, so it is only pointed out.
func (ci *ciReader) keepDeclaredChecks() {
	r, found := ci.result, ci.result.Required
	r.Required, r.GreenOnMerge = []string{}, false
	if green := ci.existing.workspace.Declaration.Green; green != nil {
		r.GreenOnMerge = green.OnMerge
		for _, phase := range green.Require {
			r.Required = append(r.Required, green.Phases[phase].Runs...)
		}
	}
	for _, name := range found {
		if !slices.ContainsFunc(r.Required, func(pattern string) bool { return cifiles.Overlap(pattern, name) }) {
			ci.result.warn("check-not-required", "Every push runs these checks, but ci.green does not require them.", name)
		}
	}
}
