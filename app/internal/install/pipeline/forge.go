package pipeline

import "strings"

const (
	github  = "github"
	gitlab  = "gitlab"
	forgejo = "forgejo"

	gitlabRoot = ".gitlab-ci.yml"
)

// forge is what differs between the values of --generate.
type forge struct {
	kind     string   // the jobs' --forge
	dirs     []string // where it reads CI files
	runner   string
	upload   string   // the action that stores an artifact
	settings []string // the keys of a section in the settings file
}

const (
	githubSettings = "steps env permissions environment runs-on services timeout-minutes"
	giteaUpload    = "actions/upload-artifact@v3.2.1"
)

// Version 4 of upload-artifact refuses other servers than github.com, which fails any job that names
// version 3, even in a skipped step. So one file cannot serve both.
var forges = map[string]forge{
	github:              {github, []string{".github/workflows"}, "ubuntu-latest", "actions/upload-artifact@v4", strings.Fields(githubSettings)},
	"github-enterprise": {github, []string{".github/workflows"}, "self-hosted", "actions/upload-artifact@v3.2.2", strings.Fields(githubSettings)},
	forgejo: {
		forgejo, []string{".forgejo/workflows", ".gitea/workflows", ".github/workflows"}, "docker", "forgejo/upload-artifact@v4",
		strings.Fields("steps env enable-openid-connect runs-on services timeout-minutes"),
	},
	"gitea": {
		forgejo, []string{".gitea/workflows", ".github/workflows"}, "ubuntu-latest", giteaUpload,
		strings.Fields("steps env runs-on services timeout-minutes"),
	},
	gitlab: {gitlab, []string{".gitlab/ci"}, "", "", strings.Fields("before_script variables id_tokens secrets identity environment tags services timeout")},
}

func (p *pipeline) forge() forge { return forges[p.Options.Generate] }

// GitHub reports whether the forge is GitHub.
func (p *pipeline) GitHub() bool { return p.forge().kind == github }

// GitLab reports whether the forge is GitLab.
func (p *pipeline) GitLab() bool { return p.forge().kind == gitlab }

// UploadAction stores an artifact. --generate forgejo also serves a Gitea that has its own directory.
func (p *pipeline) UploadAction() string {
	if strings.HasPrefix(p.Path, ".gitea/") {
		return giteaUpload
	}
	return p.forge().upload
}
