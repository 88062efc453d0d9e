package httpd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

var errRulesUnread = errors.New("cannot read the rules")

// apiRules lists the environments under central rules. It has to fetch each repository, so it reads only as many as
// fill the page.
func (h *apiHandlers) apiRules(r *http.Request, q *api.Query) (api.Rules, error) {
	page := api.Rules{Page: api.PageOf[api.EnvRules](q, nil), Problems: []api.Problem{}}
	repos, reposErr := h.catalog.readableRepos(r)
	subjects, err := h.facts.Subjects.ToSettle(r.Context())
	if err := errors.Join(reposErr, err); err != nil || h.inventory == nil {
		return page, err
	}
	branches := inventory.Branches(subjects)
	repos = slices.DeleteFunc(repos, func(repo store.Repo) bool { return q.Passed(apiRef(repo)) })
	slices.SortFunc(repos, func(a, b store.Repo) int { return apiRef(a).Compare(apiRef(b)) })
	for _, repo := range repos {
		read, err := h.reader.rulesOf(r.Context(), repo, branches[repo.Key()])
		if err != nil {
			return page, err
		}
		for _, problem := range read.Problems {
			page.Problems = append(page.Problems, api.Problem{Repository: apiRef(repo), Message: note.Plain(problem)})
		}
		for _, env := range read.Ruled {
			if q.HasEnv(env.Env) {
				page.Items = append(page.Items, apiEnvRules(repo, env))
			}
		}
		page.Page = api.PageOf(q, page.Items)
		if page.NextCursor != "" {
			break
		}
	}
	return page, nil
}

// rulesOf reads a repository's environments that are under central rules. It lists a deleted repository as a problem, or
// the list would always fail.
func (rr *rootReader) rulesOf(ctx context.Context, repo store.Repo, branches []string) (inventory.Repo, error) {
	read, err := rr.inventory.ReadRules(ctx, repo.Key(), branches)
	if err == nil || errors.Is(err, store.ErrNotFound) || ctx.Err() != nil { // ErrNotFound means no longer served
		return read, ctx.Err()
	}
	rr.log.Error("reading rules", "repository", repo.FullName(), "error", err)
	if errors.Is(err, forges.ErrNotFound) {
		return inventory.Repo{Problems: []string{repoUnread}}, nil
	}
	return read, fmt.Errorf("%w of %s; the server log has the reason", errRulesUnread, apiRef(repo).Name)
}

func apiEnvRules(repo store.Repo, env inventory.Ruled) api.EnvRules {
	words := wording(repo.Instance)
	out := api.EnvRules{Repository: apiRef(repo), Env: note.Plain(env.Env), Stopped: note.Plain(env.Stopped)}
	for _, rule := range env.Rules {
		out.Rules = append(out.Rules, api.Rule{
			Name: rule.Name, Requires: note.Plain(words.requires(rule)), Contact: note.Plain(rule.Contact), WarnOnly: rule.WarnOnly,
			MinApprovals: rule.MinApprovals, RequireReview: rule.RequireReview, RequireSignatures: rule.RequireSignatures, BlockMerge: rule.BlockMerge,
			ApprovalFrom: apiNames(words.names(rule.ApprovalFrom)), Policy: rule.Policy != "", WaivedBy: apiNames(words.names(rule.WaivedBy)),
		})
	}
	return out
}
