package repository

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/forges"
)

// ReviewRule reads a pull request's authors and reviewers.
func (s *Client) ReviewRule(ctx context.Context, change engine.Change, base string) (*gate.ReviewRule, error) {
	authors, err := s.Authors(ctx, change, base)
	if err != nil {
		return nil, err
	}
	reviewers, err := s.CurrentReviewers(ctx, change.Number)
	if err != nil {
		return nil, err
	}
	rule := applygates.AuthorsRule(authors)
	rule.NeedReview, rule.Reviewers = true, reviewers
	return rule, nil
}

// CurrentReviewers returns the principals with a valid approving review; none if the forge has no
// reviews.
func (s *Client) CurrentReviewers(ctx context.Context, number int) ([]string, error) {
	reviews, err := s.Forge.Reviews(ctx, s.Repo, number)
	if err != nil && !errors.Is(err, forges.ErrNotSupported) {
		return nil, fmt.Errorf("reading the reviews of #%d: %w", number, err)
	}
	plain := make([]gate.Review, 0, len(reviews))
	for _, r := range reviews {
		plain = append(plain, gate.Review{Principal: s.Repo.Instance.Principal(r.Author.Login), State: string(r.State)})
	}
	return gate.StandingReviewers(plain), nil
}

// Authors returns the principals who wrote a change. An address without a known account has the prefix
// "unresolved:".
func (s *Client) Authors(ctx context.Context, change engine.Change, base string) ([]string, error) {
	known, err := s.pullAccounts(ctx, change, base)
	if err != nil {
		return nil, err
	}
	openers, err := s.openers(ctx, change)
	if err != nil {
		return nil, err
	}
	known.Logins, err = s.withPushers(ctx, slices.Concat(known.Logins, openers), change, base)
	if err != nil {
		return nil, err
	}
	return WithMapped(ctx, s, change.BaseBranch, s.principals(known))
}

// openers returns the logins of the account that opened a pull request and, if that is a coding agent, of the person who asked it to.
func (s *Client) openers(ctx context.Context, change engine.Change) ([]string, error) {
	logins := []string{change.Author.Login}
	agents, ok := s.Forge.(forges.CodingAgents)
	if !ok {
		return logins, nil
	}
	requester, err := agents.Requester(ctx, s.Repo, change)
	if requester != "" {
		logins = append(logins, requester)
	}
	return logins, err
}

// pullAccounts returns the accounts in a pull request's commits. With an error, it returns those that it has read.
func (s *Client) pullAccounts(ctx context.Context, change engine.Change, base string) (forges.Authors, error) {
	known, err := s.Forge.Authors(ctx, s.Repo, change.Number)
	if err != nil {
		return known, fmt.Errorf("reading who wrote #%d: %w", change.Number, err)
	}
	if err := s.FetchHead(ctx, change.Number, change.Head); err != nil {
		return known, err
	}
	commits, err := s.Clone.Commits(ctx, base, change.Head)
	if err != nil {
		return known, err
	}
	if err := s.addLowerAuthors(ctx, &known, change, commits, base); err != nil {
		return known, err
	}
	for _, c := range commits {
		unknown := func(p git.Person) bool { return known.ByEmail[strings.ToLower(p.Email)] == "" }
		if !slices.ContainsFunc(c.CoAuthors, unknown) {
			continue
		}
		for _, p := range c.CoAuthors {
			known.Add(p.Email, "")
		}
		// A commit that the forge cannot show leaves its co-authors unresolved.
		found, err := s.commitAccounts(ctx, c.SHA)
		if err != nil && !errors.Is(err, forges.ErrNotFound) && !errors.Is(err, forges.ErrNotSupported) {
			return known, err
		}
		for email, login := range found.ByEmail {
			known.Add(email, login)
		}
	}
	return s.withoutUpdaters(ctx, known, commits, base)
}

// CommitAuthors lists the author, committer and co-authors of one commit in the form that
// Authors uses. It returns forges.ErrNotSupported without a forge.
func (s *Client) CommitAuthors(ctx context.Context, sha string) ([]string, error) {
	found, err := s.commitAccounts(ctx, sha)
	if err != nil {
		return nil, err
	}
	authors, _ := s.mappedByServer(s.principals(found))
	if !applygates.HasUnknown(authors) {
		return authors, nil
	}
	// This commit's x-bot.authors may be unapproved. So add the users that it maps addresses to, but keep the addresses
	// too.
	b, err := s.Bound(ctx, sha)
	return lists.Union(authors, applygates.Resolve(authors, applygates.MappedAuthors(s.Repo.Instance.Login, b.Declaration))), err
}

// PushAuthors is CommitAuthors for a pushed commit. For the merge commit of a git pull, it returns the authors of the
// commits that it adds to the branch, because those get no records of their own.
func PushAuthors(ctx context.Context, s *Client, pushed git.Commit) (authors []string, _ error) {
	if len(pushed.Parents) < 2 || pushed.Parent == pushed.Parents[0] {
		return s.CommitAuthors(ctx, pushed.SHA)
	}
	commits, err := s.Clone.Commits(ctx, pushed.Parent, pushed.SHA)
	if err != nil {
		return nil, err
	}
	var seen []string
	for _, c := range commits {
		addresses, err := s.Clone.Addresses(ctx, c)
		if err != nil {
			return nil, err
		}
		if len(lists.Without(addresses, seen)) == 0 || len(commits) > 1 && s.Clone.OnlyMerges(ctx, c, pushed.Parent) {
			continue
		}
		own, err := s.CommitAuthors(ctx, c.SHA)
		if err != nil {
			return nil, err
		}
		seen, authors = lists.Union(seen, addresses), lists.Union(authors, own)
	}
	return authors, nil
}

func (s *Client) commitAccounts(ctx context.Context, sha string) (forges.Authors, error) {
	if s.Forge == nil {
		return forges.Authors{}, fmt.Errorf("reading the authors of %s: %w", sha, forges.ErrNotSupported)
	}
	return s.Forge.CommitAuthors(ctx, s.Repo, sha)
}

// principals sorts authors and marks the addresses that name no account.
func (s *Client) principals(authors forges.Authors) []string {
	instance := s.Repo.Instance
	out := []string{}
	for _, login := range authors.Logins {
		out = append(out, instance.Principal(login))
	}
	for _, email := range authors.Unresolved {
		email = strings.ToLower(strings.TrimSpace(email))
		if login, ok := instance.LoginOfEmail(email); ok {
			out = append(out, instance.Principal(login))
		} else if email != "" && !instance.MachineEmail(email) {
			out = append(out, applygates.UnresolvedAuthor+email)
		}
	}
	return applygates.Resolve(out, nil)
}
