package signin

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/transport"
)

var (
	errHidden = errors.New("status 403, 404 or 451")
	errEmpty  = errors.New("status 409") // GitHub's answer for the commits of an empty repository
)

const maxAnswer = 4 << 20

// tokenClient makes requests with a caller's token. Its errors never quote the forge, which might repeat the token.
type tokenClient struct {
	instance engine.Instance
	api      string
	// showsPublic reports that every account may see a public repository. Pages allow that only with sign-in.
	showsPublic bool
	http        *http.Client
	secret      string
}

func newTokenClient(f config.Connection, network http.RoundTripper, secret string) tokenClient {
	return tokenClient{
		instance: f.Instance, api: apiURL(f), showsPublic: f.SignIn(), secret: secret,
		http: &http.Client{Transport: transport.Bound(network, maxAnswer), CheckRedirect: transport.CheckRedirect, Timeout: 10 * time.Second},
	}
}

// check verifies the token by itself, because a public repository may answer without a valid one.
func (c tokenClient) check(ctx context.Context) error {
	_, err := c.get(ctx, "/user")
	if c.instance.Kind == engine.GitHub && errors.Is(err, errHidden) { // a GitHub App installation has no user
		_, err = c.get(ctx, "/installation/repositories?per_page=1")
	}
	switch {
	case c.instance.Kind == engine.Forgejo && errors.Is(err, ErrScope): // the token is valid, and needs no read:user scope
		return nil
	case errors.Is(err, errHidden):
		return ErrBadToken
	}
	return err
}

// reads asks for a repository by its ID, since another may have taken its name. It then asks for
// some of its code, since a guest or a narrow token can see a repository without that.
func (c tokenClient) reads(ctx context.Context, id int64) (bool, error) {
	if c.instance.Kind == engine.GitLab {
		return c.readsProject(ctx, id)
	}
	var repo struct {
		Name  string `json:"name"`
		Owner struct {
			Login string `json:"login"`
		} `json:"owner"`
		Private     bool `json:"private"`
		Internal    bool `json:"internal"` // on Forgejo, in a private organization
		Permissions struct {
			Push bool `json:"push"`
		} `json:"permissions"`
	}
	body, err := c.get(ctx, fmt.Sprint("/repositories/", id))
	if err != nil {
		return false, err
	}
	if json.Unmarshal(body, &repo) != nil || repo.Name == "" {
		return false, c.unexpected("repository")
	}
	if !repo.Private && !repo.Internal && !c.showsPublic && !repo.Permissions.Push {
		return false, nil
	}
	code := "/commits?per_page=1"
	if c.instance.Kind == engine.Forgejo {
		code = "/branches?limit=1"
	}
	return c.answers(ctx, "/repos/"+url.PathEscape(repo.Owner.Login)+"/"+url.PathEscape(repo.Name)+code)
}

type gitlabProject struct {
	ID         int64  `json:"id"`
	Visibility string `json:"visibility"`
}

func (c tokenClient) readsProject(ctx context.Context, id int64) (bool, error) {
	var project gitlabProject
	body, err := c.get(ctx, fmt.Sprint("/projects/", id))
	if err != nil {
		return false, err
	}
	if json.Unmarshal(body, &project) != nil || project.ID != id {
		return false, c.unexpected("project")
	}
	if project.Visibility != "private" && (project.Visibility != "public" || !c.showsPublic) {
		if reporter, err := c.isReporter(ctx, id); !reporter {
			return false, err
		}
	}
	return c.answers(ctx, fmt.Sprintf("/projects/%d/repository/branches?per_page=1", id))
}

// isReporter reports whether the token has at least GitLab's Reporter role in a project. It asks the list of projects,
// which also counts a role from an invited group.
func (c tokenClient) isReporter(ctx context.Context, id int64) (bool, error) {
	var projects []gitlabProject
	body, err := c.get(ctx, fmt.Sprintf("/projects?min_access_level=20&simple=true&id_after=%d&id_before=%d", id-1, id+1))
	if err != nil {
		return false, err
	}
	if json.Unmarshal(body, &projects) != nil {
		return false, c.unexpected("list of projects")
	}
	return slices.ContainsFunc(projects, func(p gitlabProject) bool { return p.ID == id }), nil
}

func (c tokenClient) answers(ctx context.Context, path string) (bool, error) {
	if _, err := c.get(ctx, path); err != nil && !errors.Is(err, errEmpty) {
		return false, err
	}
	return true, nil
}

func (c tokenClient) unexpected(what string) error {
	return fmt.Errorf("%s did not answer with a %s", c.instance.Host, what)
}

func (c tokenClient) get(ctx context.Context, path string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.api+path, http.NoBody)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+c.secret)
	req.Header.Set("Accept", "application/json")
	resp, err := c.http.Do(req)
	if failed, ok := errors.AsType[*url.Error](err); ok { // without the address, which a redirect may have chosen
		err = failed.Err
	}
	if err != nil {
		return nil, fmt.Errorf("asking %s for %s: %w", c.instance.Host, path, err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil {
		err = refusalIn(resp.StatusCode, body)
	}
	if err != nil {
		return nil, fmt.Errorf("asking %s for %s: %w", c.instance.Host, path, err)
	}
	return body, nil
}

// refusalIn converts a forge's response into an error, or nil for success. It trusts the status only with a JSON body,
// because a proxy's page says nothing about the token.
func refusalIn(status int, body []byte) error {
	if !json.Valid(body) {
		return fmt.Errorf("status %d without JSON", status)
	}
	switch status {
	case http.StatusOK:
		return nil
	case http.StatusUnauthorized:
		return ErrBadToken
	case http.StatusForbidden:
		if bytes.Contains(body, []byte("insufficient_scope")) || bytes.Contains(body, []byte("required scope")) { // GitLab, Forgejo
			return ErrScope
		}
		return errHidden
	case http.StatusNotFound, http.StatusUnavailableForLegalReasons:
		return errHidden
	case http.StatusConflict:
		return errEmpty
	}
	return fmt.Errorf("status %d", status)
}
