package repository

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// Approvers reads what a gate needs to know about approvers from the forge. It caches accounts,
// so create one per decision. It is not safe for concurrent use.
type Approvers struct {
	client *Client
	rules  gate.Approvers
	// unreadPull is the pull request whose reviewers have yet to be read for the review rule, or 0.
	unreadPull int
	noOwners   bool
	planned    func() (string, error)
	outside    [][2]string // principals with a team that they are not in
}

// Approvers returns the approvers of an environment. rule is nil if the review rule is off.
func (s *Client) Approvers(env project.Env, rule *gate.ReviewRule) *Approvers {
	a := &Approvers{client: s, rules: gate.Approvers{Env: env, Review: rule, CheckReviews: true}}
	if instance := s.Repo.Instance; s.Forge != nil {
		a.rules.Forge = &gate.Forge{Host: instance.Host, Repo: s.Repo.FullName(), Placeholder: instance.Principal("<you>"), Accounts: map[string]gate.Account{}, Names: map[int64]string{}}
	}
	return a
}

// ApproversOf returns the review rule and the approvers of a pull request whose authors are
// known. Its reviews are read only if there is an approval to check.
func (s *Client) ApproversOf(env project.Env, number int, authors []string) (*gate.ReviewRule, *Approvers) {
	rule := applygates.AuthorsRule(authors)
	rule.NeedReview = true
	who := s.Approvers(env, new(*rule))
	who.unreadPull = number
	return rule, who
}

// CheckApprover returns why a principal may not approve, or the zero Reason.
func CheckApprover(ctx context.Context, a *Approvers, principal string) (gate.Reason, error) {
	err := a.readReviewers(ctx)
	if err == nil {
		err = a.readAccount(ctx, principal)
	}
	if err != nil {
		return gate.Reason{}, fmt.Errorf("reading whether %s may approve: %w", principal, err)
	}
	return a.rules.Check(principal), nil
}

// ReadApprovers reads what gate.Decide needs to check the candidate approvals of one gate.
func ReadApprovers(ctx context.Context, a *Approvers, candidates []gate.Record) (gate.Approvers, error) {
	var reviewed []int
	for _, r := range candidates {
		err := a.readReviewers(ctx)
		if err == nil {
			_, err = a.readPerson(ctx, r)
		}
		if err != nil {
			return a.rules, fmt.Errorf("reading whether %s may approve: %w", r.ResolvedBy, err)
		}
		reason := a.rules.CheckPerson(r)
		if pull, _, ok := r.Review(); ok && (reason.Code == "" || reason.Code == gate.CodeNotListed) {
			reviewed = append(reviewed, pull)
		}
	}
	if len(reviewed) == 0 || a.rules.Forge == nil {
		return a.rules, nil
	}
	// Reviews are not cached, because not every dismissal sends a webhook.
	a.rules.Forge.Reviews = nil
	for _, pull := range slices.Compact(slices.Sorted(slices.Values(reviewed))) {
		reviews, err := ApprovingReviews(ctx, a.client.Forge, a.client.Repo, pull)
		if err != nil {
			return a.rules, err
		}
		for _, review := range reviews {
			a.rules.Forge.Reviews = append(a.rules.Forge.Reviews, review.ID)
		}
	}
	return a.rules, nil
}

func (a *Approvers) readReviewers(ctx context.Context) error {
	if a.unreadPull == 0 {
		return nil
	}
	if a.client.reviewers == nil {
		reviewers, err := a.client.CurrentReviewers(ctx, a.unreadPull)
		if err != nil {
			return err
		}
		a.client.reviewers = &reviewers
	}
	a.rules.Review.Reviewers, a.unreadPull = *a.client.reviewers, 0
	return nil
}

func (a *Approvers) readAccount(ctx context.Context, principal string) error {
	_, err := a.readPerson(ctx, gate.Record{ResolvedBy: principal})
	return err
}

// readPerson reads the account behind an approval, and returns its current principal, or "" if the account is gone or
// cannot write.
func (a *Approvers) readPerson(ctx context.Context, r gate.Record) (string, error) {
	forge := a.rules.Forge
	instance := a.client.Repo.Instance
	login, ours := instance.Login(r.ResolvedBy)
	if forge == nil || !ours {
		return r.ResolvedBy, nil
	}
	if name, cached := forge.Names[r.Account]; cached {
		return name, nil
	}
	if _, cached := forge.Accounts[r.ResolvedBy]; cached && r.Account == 0 {
		return r.ResolvedBy, nil
	}
	who, permission, err := AccessOf(ctx, a.client.Forge, a.client.Repo, engine.Actor{ID: r.Account, Login: login})
	if err != nil {
		return "", err
	}
	account := gate.Account{Admin: permission == forges.Admin}
	account.CanWrite = account.Admin || permission == forges.Write
	if r.Account != 0 && !account.CanWrite { // its login may be another account's now
		forge.Names[r.Account] = ""
		return "", nil
	}
	name := r.ResolvedBy
	if r.Account != 0 {
		name = instance.Principal(who.Login)
	}
	if account.CanWrite {
		err = a.readTeams(ctx, &account, name)
	}
	if err != nil {
		return "", err
	}
	account.Teams = lists.Union(forge.Accounts[name].Teams, account.Teams)
	forge.Accounts[name] = account
	if r.Account != 0 {
		forge.Names[r.Account] = name
	}
	return name, nil
}

// readTeams reads an account's teams, but only those that can change the decision.
func (a *Approvers) readTeams(ctx context.Context, account *gate.Account, principal string) error {
	for _, list := range a.rules.Lists() {
		if err := a.readList(ctx, account, principal, list); err != nil || !account.Listed(principal, list) {
			return err
		}
	}
	return nil
}

func (a *Approvers) readList(ctx context.Context, account *gate.Account, principal string, list []string) error {
	instance := a.client.Repo.Instance
	login, _ := instance.Login(principal)
	for _, entry := range list {
		org, team, isTeam := instance.Team(entry)
		if strings.HasPrefix(entry, "@") { // as CODEOWNERS spells it
			org, team, isTeam = strings.Cut(entry[1:], "/")
		}
		if !isTeam || account.Listed(principal, list) || slices.Contains(a.outside, [2]string{principal, entry}) {
			continue
		}
		switch member, err := a.client.Forge.TeamMember(ctx, org, team, login); {
		case err != nil:
			return err
		case member:
			account.Teams = append(account.Teams, entry)
		default:
			a.outside = append(a.outside, [2]string{principal, entry})
		}
	}
	return nil
}

// CanWrite reports whether an account has write permission on the repository.
func CanWrite(ctx context.Context, s *Client, login string) (bool, error) {
	permission, err := PermissionOf(ctx, s.Forge, s.Repo, login)
	return permission == forges.Write || permission == forges.Admin, err
}

// PermissionOf returns an account's current permission. A deleted or renamed account has none.
func PermissionOf(ctx context.Context, forge forges.Forge, repo engine.Repo, login string) (forges.Permission, error) {
	if login == "" {
		return forges.NoAccess, nil
	}
	permission, err := forge.Permission(ctx, repo, login)
	if errors.Is(err, forges.ErrNotFound) {
		return forges.NoAccess, nil
	}
	return permission, err
}
