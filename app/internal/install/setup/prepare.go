package setup

import (
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/onboarding"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
)

// prepare checks access to every named repository, and only then changes anything else on the forge.
func prepare(ctx context.Context, s *Settings, c *config.Config, request onboarding.Request, done *doneView) error {
	conn, err := dial(s.Forge)
	if err == nil {
		err = s.Forge.admitAccount(ctx, c, done)
	}
	if err != nil {
		return err
	}
	repos, err := checkAccess(ctx, conn, s.Forge, c, done)
	if err != nil {
		return err
	}
	if err := addWebhooks(ctx, conn, s.Forge, c, repos); err != nil {
		return err
	}
	for _, repo := range repos {
		done.add(onboard(ctx, repo, request))
	}
	done.Notes = append(done.Notes, registerSignIn(ctx, conn, s)...)
	return nil
}

func find(ctx context.Context, conn connection, named engine.Repo, c *config.Config) (repo *onboarding.Repository, _ error) {
	forge, err := conn.For(ctx, named)
	if err == nil {
		repo, err = onboarding.Find(ctx, forge, named, c)
	}
	if errors.Is(err, forges.ErrNotFound) {
		return nil, errors.New("not found; give chant's account access to it, or install the app on it")
	}
	return repo, err
}

func checkAccess(ctx context.Context, conn connection, f Forge, c *config.Config, done *doneView) (repos []*onboarding.Repository, _ error) {
	var errs []error
	for _, named := range f.served(c) {
		var optional []string
		repo, err := find(ctx, conn, named, c)
		if err == nil {
			optional, err = repo.CheckAccess(ctx)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", named.FullName(), err))
		}
		repos = append(repos, repo)
		done.Notes = append(done.Notes, optional...)
	}
	if len(errs) > 0 && f.Kind == engine.Forgejo {
		errs = append(errs, errors.New(forgejoScopes))
	}
	return repos, errors.Join(errs...)
}

func addWebhooks(ctx context.Context, conn connection, f Forge, c *config.Config, repos []*onboarding.Repository) error {
	if f.AppID != 0 {
		return setAppWebhook(ctx, conn, c)
	}
	var errs []error
	for _, repo := range repos {
		if err := onboarding.EnsureWebhook(ctx, repo.Forge, repo.Repo, c); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", repo.Repo.FullName(), err))
		}
	}
	return errors.Join(errs...)
}

// setAppWebhook reaches the app's one webhook through any of its repositories, because none may be named.
func setAppWebhook(ctx context.Context, conn connection, c *config.Config) error {
	repos, err := conn.Installed(ctx)
	if err != nil || len(repos) == 0 {
		return err
	}
	forge, err := conn.For(ctx, repos[0])
	if err != nil {
		return err
	}
	return onboarding.EnsureWebhook(ctx, forge, repos[0], c)
}

// onboard opens a repository's onboarding pull request and protects its refs, as requested. It returns no error, because
// setup succeeds without either.
func onboard(ctx context.Context, repo *onboarding.Repository, request onboarding.Request) onboarding.Result {
	var result onboarding.Result
	if request.Pull {
		result = repo.Propose(ctx)
	}
	if request.Pull && request.Review && !result.InUse() { // the rule could block the repository's first push
		request.Review = false
		result.Notes = append(result.Notes, result.Name+": its default branch got no rule; the overview offers both again")
	}
	repo.Protect(ctx, request, &result)
	return result
}

// registerSignIn creates an OAuth application where the API allows it. Setup succeeds without one.
func registerSignIn(ctx context.Context, conn connection, s *Settings) (notes []string) {
	f := &s.Forge
	if f.ClientID != "" {
		if f.Callback != s.callback() {
			f.Callback = s.callback()
			return []string{"the external URL has changed: set the callback URL of the app or OAuth application to " + f.Callback}
		}
		return nil
	}
	if apps, ok := conn.(*forgejo.Conn); ok {
		id, secret, err := apps.CreateOAuthApp(ctx, s.callback())
		if err != nil {
			return []string{"sign-in is not set up (" + err.Error() + ")"}
		}
		f.ClientID, f.ClientSecret, f.Callback = id, secret, s.callback()
	}
	return nil
}
