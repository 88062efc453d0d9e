package usecase

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
)

// changedFiles says which files make a source differ. It is empty without files.
func changedFiles(files []string, where, from, to string) record.Uncovered {
	const most = 5
	if len(files) == 0 {
		return record.Uncovered{}
	}
	names := "`" + strings.Join(files[:min(most, len(files))], "`, `") + "`"
	if len(files) > most {
		names += fmt.Sprintf(" and %d more", len(files)-most)
	}
	return record.Uncovered{Reason: names + " changed " + where, From: from, To: to}
}

func withCause(reason string, cause record.Uncovered) record.Uncovered {
	if cause.Reason != "" {
		reason += "; " + cause.Reason
	}
	cause.Reason = redact.Text(reason)
	return cause
}

// diffLinks makes links to the forge's comparison page. A link is optional, so errors leave it out.
type diffLinks struct {
	site *Site
	repo string
}

func (l *diffLinks) to(ctx context.Context, u record.Uncovered) string {
	if u.From == "" || l.site.Forge == nil {
		return ""
	}
	if l.repo == "" {
		_, info, err := l.site.Forge.Repository(ctx, l.site.Repo)
		if l.repo = info.HTMLURL; err != nil || l.repo == "" {
			return ""
		}
	}
	page, dots := "/compare/", ".."
	if l.site.Repo.Instance.Kind == engine.GitLab {
		page = "/-/compare/"
	}
	if linear, _ := l.site.Clone.IsAncestor(ctx, u.From, u.To); linear {
		dots = "..."
	}
	return l.repo + page + u.From + dots + u.To
}

// explainUncovered adds to the verdicts, and to the report, why a pull request's approval
// does not cover a member.
func (st *Stage) explainUncovered(ctx context.Context, site *Site, a *Apply, covered cover.Report) error {
	links, revs := diffLinks{site: site}, st.revisions(site, a.Policy.Env, a.Member, a.Set.Shown())
	for i, v := range covered.Members {
		if v.Status != cover.Uncovered {
			continue
		}
		why, err := a.whyUncovered(ctx, revs, v)
		if err != nil {
			return err
		}
		row := &a.Report.Green.Cover[i]
		covered.Members[i].Reason, row.Reason, row.Diff = why.Reason, why.Reason, links.to(ctx, why)
	}
	return nil
}

func (a *Apply) whyUncovered(ctx context.Context, revs *revisions, v cover.Verdict) (record.Uncovered, error) {
	for i, m := range a.Merges {
		if why, ok := m.Uncovered[v.Member]; ok && m.PR != nil {
			why.Reason = fmt.Sprintf("the approval of #%d did not cover its merge: %s", *m.PR, why.Reason)
			return why, nil
		}
		if m.Sources[v.Member] == "" {
			continue
		}
		if !v.BySource() {
			if slices.ContainsFunc(a.Merges[i+1:], func(older record.Merge) bool { return older.Sources[v.Member] != "" }) {
				v.Reason += "; this commit combines several pull requests on the member, and only the newest, " + m.Op + ", is compared with it"
			}
			break
		}
		now, err := revs.at(ctx, a.Report.Head)
		if err != nil {
			return record.Uncovered{}, err
		}
		files, err := revs.changed(ctx, now, v.Member, m.Commit, a.Report.Head)
		return withCause(v.Reason, changedFiles(files, "after the merge of "+m.Op, m.Commit, a.Report.Head)), err
	}
	return record.Uncovered{Reason: v.Reason}, nil
}
