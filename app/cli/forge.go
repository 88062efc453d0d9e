package cli

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
	"github.com/chant-bot/chant/forges/github"
	"github.com/chant-bot/chant/forges/gitlab"
)

// checkForge refuses an unsupported kind of forge.
func checkForge(kind string) error {
	switch engine.ForgeKind(kind) {
	case "", engine.GitHub, engine.GitLab, engine.Forgejo:
		return nil
	}
	return Misuse("--forge %q is unknown; use github, gitlab or forgejo", kind)
}

// job describes the CI job that runs this command, from its environment variables. Outside a job, most of it is empty.
type job struct {
	repo   engine.Repo // by owner and name, on GitLab by its number too
	server string      // web address of the forge
	api    string      // address of the REST API, "" for the usual one
	actor  string      // login of the user who started the job
	url    string      // page of the job's run
	number int         // pull request whose job this is, 0 for none
	// merged reports that the checkout is the forge's own merge commit of the pull request.
	merged  bool
	pullURL string // page of the pull request
	base    string // branch the pull request is for
}

// job reads the CI job's environment variables. kind is the type of forge, or "" to detect it from them.
func (proc process) job(kind string) (job, error) {
	switch engine.ForgeKind(kind) {
	case engine.GitHub, engine.Forgejo:
		return proc.actionsJob(engine.ForgeKind(kind))
	case engine.GitLab:
		return proc.gitlabJob()
	}
	switch {
	case proc.env("GITLAB_CI") != "":
		return proc.gitlabJob()
	case proc.env("FORGEJO_ACTIONS") != "", proc.env("GITEA_ACTIONS") != "", ofForgejo(proc.env("GITHUB_API_URL")):
		return proc.actionsJob(engine.Forgejo)
	}
	return proc.actionsJob(engine.GitHub)
}

// ofForgejo reports whether an API's URL ends in /api/v1, as Forgejo's does and GitHub's never does. If Forgejo were
// mistaken for GitHub, chant would find no pull request for a merge, and record the merge without one.
func ofForgejo(api string) bool {
	return strings.HasSuffix(strings.TrimSuffix(api, "/"), "/api/v1")
}

var pullRef = regexp.MustCompile(`^(\d+)/(merge|head)$`)

// actionsJob reads what GitHub's runners set, and Forgejo's and Gitea's alike.
func (proc process) actionsJob(kind engine.ForgeKind) (job, error) {
	server, err := proc.address("GITHUB_SERVER_URL", proc.env("GITHUB_API_URL"), "https://github.com")
	if err != nil {
		return job{}, err
	}
	j := job{server: server.String(), api: proc.env("GITHUB_API_URL"), actor: proc.env("GITHUB_ACTOR"), base: proc.env("GITHUB_BASE_REF")}
	j.repo = engine.Repo{Instance: engine.Instance{Kind: kind, Host: strings.ToLower(server.Host)}}
	path := proc.env("GITHUB_REPOSITORY")
	j.repo.Owner, j.repo.Name, _ = strings.Cut(path, "/")
	if m := pullRef.FindStringSubmatch(proc.env("GITHUB_REF_NAME")); m != nil {
		j.number, err = strconv.Atoi(m[1])
		if err != nil {
			return job{}, fmt.Errorf("GITHUB_REF_NAME: %w", err)
		}
		j.merged = m[2] == "merge"
	}
	if proc.env("GITHUB_SERVER_URL") == "" || path == "" {
		return j, nil
	}
	page := proc.env("GITHUB_SERVER_URL") + "/" + path
	if id := proc.env("GITHUB_RUN_ID"); id != "" {
		j.url = page + "/actions/runs/" + id
	}
	if j.number > 0 {
		pull := "pull"
		if kind == engine.Forgejo {
			pull = "pulls"
		}
		j.pullURL = fmt.Sprintf("%s/%s/%d", page, pull, j.number)
	}
	return j, nil
}

// gitlabJob reads what GitLab's runners set.
func (proc process) gitlabJob() (job, error) {
	server, err := proc.address("CI_SERVER_URL", proc.env("CI_API_V4_URL"), "https://gitlab.com")
	if err != nil {
		return job{}, err
	}
	j := job{
		server: server.String(), api: proc.env("CI_API_V4_URL"), actor: proc.env("GITLAB_USER_LOGIN"), url: proc.env("CI_PIPELINE_URL"),
		base: proc.env("CI_MERGE_REQUEST_TARGET_BRANCH_NAME"), merged: proc.env("CI_MERGE_REQUEST_EVENT_TYPE") == "merged_result",
	}
	path := proc.env("CI_PROJECT_PATH")
	slash := max(0, strings.LastIndexByte(path, '/'))
	j.repo = engine.Repo{Instance: engine.Instance{Kind: engine.GitLab, Host: strings.ToLower(server.Host)}, Owner: path[:slash], Name: strings.TrimPrefix(path[slash:], "/")}
	if id := proc.env("CI_PROJECT_ID"); id != "" {
		j.repo.ID, err = strconv.ParseInt(id, 10, 64)
		if err != nil {
			return job{}, fmt.Errorf("CI_PROJECT_ID %q is not a number", id)
		}
	}
	if iid := proc.env("CI_MERGE_REQUEST_IID"); iid != "" {
		j.number, err = strconv.Atoi(iid)
		if err != nil {
			return job{}, fmt.Errorf("CI_MERGE_REQUEST_IID %q is not a number", iid)
		}
		j.pullURL = proc.env("CI_MERGE_REQUEST_PROJECT_URL") + "/-/merge_requests/" + iid
	}
	return j, nil
}

// address returns the forge's web URL from the variable name. If that is unset, it returns api, so that accounts are
// not attributed to another server. If api is empty or api.github.com, it returns usual.
func (proc process) address(name, api, usual string) (*url.URL, error) {
	text := proc.env(name)
	if text == "" {
		text = usual
		if api != "" && api != "https://api.github.com" {
			name, text = "the address of the API", api
		}
	}
	u, err := url.Parse(text)
	if err != nil || u.Host == "" {
		return nil, fmt.Errorf("%s %q is not an address; set it to the web address of the forge", name, text)
	}
	return u, nil
}

// tokenNames returns the variables that may hold the forge's token, in order of preference.
func tokenNames(kind engine.ForgeKind) []string {
	if kind == engine.GitLab {
		return []string{"CHANT_FORGE_TOKEN", "GITLAB_TOKEN"}
	}
	return []string{"CHANT_FORGE_TOKEN", "GITHUB_TOKEN", "GH_TOKEN"}
}

// token is the forge's token and the variable it came from.
func (proc process) token(kind engine.ForgeKind) (name, value string) {
	for _, name := range tokenNames(kind) {
		if v := proc.env(name); v != "" {
			return name, v
		}
	}
	return "", ""
}

// connect opens the forge of a job and reads the repository there. It corrects the job's public address.
func (h *Host) connect(ctx context.Context, j *job) (forges.Forge, engine.Repo, error) {
	kind := j.repo.Instance.Kind
	named, path := "GITHUB_REPOSITORY to owner/name", j.repo.FullName()
	if kind == engine.GitLab {
		named = "CI_PROJECT_ID to the project's number, or CI_PROJECT_PATH"
	}
	if j.repo.ID == 0 && (j.repo.Owner == "" || j.repo.Name == "") {
		return nil, engine.Repo{}, fmt.Errorf("cannot determine the repository: set %s", named)
	}
	if j.repo.Name == "" {
		path = fmt.Sprintf("%d", j.repo.ID)
	}
	if kind == engine.GitHub && ofForgejo(j.api) {
		return nil, engine.Repo{}, fmt.Errorf("GITHUB_API_URL %s belongs to Forgejo or Gitea: use --forge forgejo", j.api)
	}
	if j.api == "" && kind == engine.Forgejo {
		return nil, engine.Repo{}, errors.New("cannot determine the forge's address: set GITHUB_SERVER_URL and GITHUB_API_URL")
	}
	from, token := h.process().token(kind)
	if token == "" {
		return nil, engine.Repo{}, fmt.Errorf("no token for the forge: set %s", strings.Join(tokenNames(kind), " or "))
	}
	forge, err := h.dial(ctx, *j, from, token)
	if err != nil {
		return nil, engine.Repo{}, fmt.Errorf("reaching %s: %w", path, err)
	}
	repo, info, err := forge.Repository(ctx, j.repo)
	if err != nil {
		return nil, engine.Repo{}, fmt.Errorf("reading repository %s: %w", path, err)
	}
	if kind == engine.Forgejo && j.moveTo(info.HTMLURL, repo) {
		repo.Instance = j.repo.Instance
		forge, err = h.dial(ctx, *j, "", token)
	}
	return forge, repo, err
}

// moveTo names accounts and links by the repository's web address, and reports whether that is on
// another host. A Forgejo runner knows only the address that it registered with, which may be internal.
func (j *job) moveTo(page string, repo engine.Repo) bool {
	u, err := url.Parse(page)
	if err != nil || u.Host == "" || strings.EqualFold(u.Host, j.repo.Instance.Host) {
		return false
	}
	public := strings.NewReplacer(j.server, strings.TrimSuffix(page, "/"+repo.FullName()))
	j.repo.Instance.Host, j.url, j.pullURL = strings.ToLower(u.Host), public.Replace(j.url), public.Replace(j.pullURL)
	return true
}

func (h *Host) dial(ctx context.Context, j job, from, token string) (forges.Forge, error) {
	switch j.repo.Instance.Kind {
	case engine.GitLab:
		return gitlab.New(gitlab.Config{Instance: j.repo.Instance, APIURL: j.api, Token: token, Now: h.Now})
	case engine.Forgejo:
		if from == "GITHUB_TOKEN" && h.process().env("GITHUB_ACTIONS") == "true" {
			h.out().warnf("CHANT_FORGE_TOKEN is not set, and a Forgejo job's own token cannot check approvers or start the apply; set it to a token of a repository administrator")
		}
		return forgejo.New(forgejo.Config{Instance: j.repo.Instance, APIURL: j.api, Token: token, Now: h.Now})
	}
	all, err := github.New(github.Config{
		Instance: j.repo.Instance, APIURL: j.api, Token: token, Login: h.process().login(from, token), Now: h.Now,
	})
	if err != nil {
		return nil, err
	}
	return all.For(ctx, j.repo)
}

// login returns the account name for a job's or an app's token, because such a token cannot ask the forge who it is.
func (proc process) login(from, token string) string {
	ofJob := from != "CHANT_FORGE_TOKEN" || token == proc.env("GITHUB_TOKEN")
	if proc.env("GITHUB_ACTIONS") == "true" && ofJob && strings.HasPrefix(token, "ghs_") {
		return "github-actions[bot]"
	}
	return proc.env("CHANT_FORGE_LOGIN")
}
