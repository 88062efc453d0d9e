package cli

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/github"
)

// pushApp is the GitHub App that a job pushes as, since the job's own token cannot bypass a ruleset.
// It has the key and not a token, because an apply can outlast a token's hour.
type pushApp struct {
	host *Host
	job  job
	conn *github.Conn
	repo engine.Repo
}

// pushToken returns a function that gets a token of the pushApp, or nil if no app is configured. Git calls it for one
// push at a time.
func (h *Host) pushToken(j job) func(context.Context) (string, error) {
	if h.process().env("CHANT_PUSH_APP_ID") == "" && h.process().env("CHANT_PUSH_APP_KEY") == "" {
		return nil
	}
	app := &pushApp{host: h, job: j}
	return func(ctx context.Context) (string, error) {
		if app.conn == nil {
			if err := app.connect(ctx); err != nil {
				return "", fmt.Errorf("pushing as an app: %w", err)
			}
		}
		return app.conn.GitToken(ctx, app.repo)
	}
}

func (a *pushApp) connect(ctx context.Context) error {
	key := a.host.process().env("CHANT_PUSH_APP_KEY")
	id, err := strconv.ParseInt(a.host.process().env("CHANT_PUSH_APP_ID"), 10, 64)
	switch {
	case a.job.repo.Instance.Kind != engine.GitHub:
		return errors.New("only GitHub has apps; unset CHANT_PUSH_APP_ID and CHANT_PUSH_APP_KEY")
	case err != nil || id < 1:
		return errors.New("CHANT_PUSH_APP_ID is not a number; set it to the App ID")
	case key == "":
		return errors.New("CHANT_PUSH_APP_KEY is not set; give this job the app's private key as a secret")
	}
	all, err := github.New(github.Config{Instance: a.job.repo.Instance, APIURL: a.job.api, AppID: id, PrivateKey: []byte(key), Now: a.host.Now})
	if err != nil {
		return fmt.Errorf("%w; set CHANT_PUSH_APP_KEY to the whole .pem file", err)
	}
	forge, err := all.For(ctx, a.job.repo)
	if err != nil {
		return fmt.Errorf("%w; check the ID and the key, and install the app on the repository", err)
	}
	a.repo, _, err = forge.Repository(ctx, a.job.repo)
	if err == nil {
		a.conn, _ = forge.(*github.Conn)
	}
	return err
}

// withRulesetHint adds the next step to a push that a GitHub ruleset rejected.
func (proc process) withRulesetHint(err error) error {
	switch {
	case err == nil || !strings.Contains(err.Error(), "repository rule violations"):
		return err
	case proc.env("CHANT_PUSH_APP_ID") != "":
		return fmt.Errorf("%w; add the app of CHANT_PUSH_APP_ID to the ruleset's bypass list", err)
	}
	return fmt.Errorf("%w; set CHANT_PUSH_APP_ID and CHANT_PUSH_APP_KEY to an app in the ruleset's bypass list (see docs/guides/pipelines.md)", err)
}
