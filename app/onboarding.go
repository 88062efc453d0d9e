package app

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/install/onboarding"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/jobs"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// onboarder implements httpd.Onboarding.
type onboarder struct {
	*sites

	jobs *jobs.Jobs
	turn sync.Mutex // a second press finds the first one's pull request
}

// Undeclared lists the served repositories that are not known to have a declaration, newest first.
func (o *onboarder) Undeclared(ctx context.Context) ([]engine.Repo, error) {
	stored, err := o.repos.List(ctx)
	if err != nil {
		return nil, err
	}
	repos, err := o.matches.Recent(ctx)
	for _, known := range stored {
		repos = slices.DeleteFunc(repos, func(repo engine.Repo) bool { return repo.Key() == known.Key() })
		if o.serves(known.Repo) && o.refuseArchived(ctx, known.Repo) == nil && o.lacksDeclaration(ctx, known) {
			repos = append(repos, known.Repo)
		}
	}
	slices.SortFunc(repos, func(a, b engine.Repo) int { return cmp.Compare(b.ID, a.ID) })
	return repos, err
}

// lacksDeclaration reads the clone as it was last fetched, so that a page view sends no request.
func (o *onboarder) lacksDeclaration(ctx context.Context, repo store.Repo) bool {
	ctx = context.WithoutCancel(ctx) // jobs share the clone
	open, err := o.openClone(ctx, repo)
	if err != nil {
		return false
	}
	client := repository.Client{Clone: open.clone}
	tip, err := open.clone.Resolve(ctx, client.BranchRef(repo.DefaultBranch))
	if err != nil {
		return false
	}
	declared, err := repository.Declared(ctx, open.clone, tip)
	return err == nil && !declared
}

// Start does what an administrator of a served repository asks for, and audits it.
func (o *onboarder) Start(ctx context.Context, repo engine.Repo, login string, request onboarding.Request) (result onboarding.Result, _ error) {
	target, err := o.administered(ctx, repo, login)
	if err != nil {
		return result, err
	}
	if _, err := target.CheckAccess(ctx); err != nil {
		result.Notes = []string{err.Error()}
		return result, nil
	}
	o.turn.Lock()
	defer o.turn.Unlock()
	result = target.Propose(ctx)
	if !result.InUse() {
		return result, nil
	}
	if err := o.Know(ctx, target.Repo); err != nil {
		return result, err
	}
	if err := o.addWebhook(ctx, target.Repo); err != nil {
		result.Notes = append(result.Notes, err.Error())
	}
	target.Protect(ctx, request, &result)
	row := hosting.AuditRow{Actor: repo.Instance.Principal(login), Action: "button onboard", Rule: "administrator", Result: "counted", Detail: result.URL}
	return result, errors.Join(o.jobs.Reconciler.Audit.Audit(ctx, target.Repo, row), o.reconcile(ctx, target, result.Number))
}

// administered asks the forge again for the repository's name and the person's permission.
func (o *onboarder) administered(ctx context.Context, repo engine.Repo, login string) (*onboarding.Repository, error) {
	forge, err := o.forges.For(ctx, repo)
	if err != nil {
		return nil, err
	}
	target, err := onboarding.Find(ctx, forge, repo, o.config)
	if err != nil {
		return nil, err
	}
	permission, err := repository.PermissionOf(ctx, forge, target.Repo, login)
	if err != nil {
		return nil, err
	}
	if permission != forges.Admin || !o.serves(target.Repo) {
		return nil, onboarding.ErrNotAdministrator
	}
	target.Auth = o.gitAuth(target.Repo)
	target.Listed, _ = o.listedAs(target.Repo)
	return target, nil
}

// reconcile queues the default branch and the open pull requests without waiting for the sweep. No webhook has announced
// these pull requests, and a new branch rule may block them.
func (o *onboarder) reconcile(ctx context.Context, target *onboarding.Repository, number int) error {
	if _, err := o.jobs.Facts.ServedSince(ctx, target.Repo); err != nil {
		return err
	}
	subjects := []hosting.Subject{hosting.BranchOf(target.Info.DefaultBranch)}
	if number > 0 { // the list may not have it yet
		subjects = append(subjects, hosting.PullOf(number))
	}
	open, err := target.Forge.OpenChanges(ctx, target.Repo)
	for _, change := range open {
		subjects = append(subjects, hosting.PullOf(change.Number))
	}
	for _, subject := range subjects {
		err = errors.Join(err, o.jobs.Queue.Raise(ctx, target.Repo, subject))
	}
	return err
}
