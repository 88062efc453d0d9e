package workspacecheck

import (
	"io/fs"
	"slices"

	"github.com/chant-bot/chant/app/internal/install/cifiles"
	"github.com/chant-bot/chant/engine/project"
)

// otherCI are the files of services whose check names chant cannot read.
var otherCI = []string{
	".buildkite", ".circleci", ".drone.yml", ".semaphore", ".teamcity", ".travis.yml", ".woodpecker", ".woodpecker.yaml", ".woodpecker.yml",
	"Jenkinsfile", "azure-pipelines.yml", "buildspec.yml", "cloudbuild.yaml",
}

// unreported says why no push reports a required check. It is empty if some CI file cannot be read.
func unreported(repo fs.FS, green *project.Green) map[string]string {
	exists := func(name string) bool {
		_, err := fs.Stat(repo, name)
		return err == nil
	}
	if green == nil || green.OnMerge || slices.ContainsFunc(otherCI, exists) {
		return nil
	}
	var checks []cifiles.Check
	for _, forge := range []string{cifiles.GitHub, cifiles.GitLab, cifiles.Forgejo, cifiles.Gitea} {
		for _, w := range cifiles.Read(repo, forge, green.Branch) {
			if w.Err != nil || len(w.Unread) > 0 {
				return nil
			}
			checks = append(checks, w.Checks...)
		}
	}
	missing := map[string]string{}
	for _, phase := range green.Require {
		for _, name := range green.Phases[phase].Runs {
			if why := whyUnreported(name, green.Branch, checks); why != "" {
				missing[name] = why
			}
		}
	}
	return missing
}

func whyUnreported(name, branch string, checks []cifiles.Check) string {
	why := "no CI file in the repository has such a job"
	for _, c := range checks {
		if !cifiles.Overlap(c.Name, name) {
			continue
		}
		if c.Unfit != "a push to "+branch+" does not start it" {
			return ""
		}
		why = c.Unfit
	}
	return why
}
