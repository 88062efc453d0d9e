package cli

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/pipeline"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
)

// DueApplies sets the job output workflows to the generated GitHub workflows whose apply is due.
// One job thus serves all environments and members.
func DueApplies(ctx context.Context, h *Host) error {
	top, err := topOf(h.Dir)
	if err != nil {
		return err
	}
	all, err := pipeline.FindApplying(os.DirFS(top))
	var due []string
	for _, p := range all {
		if p.Forge != string(engine.GitHub) {
			continue
		}
		inProject := *h
		inProject.Dir, inProject.Stdout = below(top, p.Dir), h.Stderr
		o := CommentOptions{Green: true, Forge: p.Forge, Env: p.Env, Branch: p.Branch, Gate: p.Gate, Project: p.Project, RequireReview: p.RequireReview}
		failed := inProject.readComments(ctx, o, func(*checkout, target, record.Mark) error {
			h.out().sayf("%s", p.File)
			due = append(due, url.PathEscape(p.File))
			return nil
		})
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", p.File, failed))
		}
	}
	if len(due) == 0 && err == nil {
		h.out().progress("no apply is due")
	}
	return errors.Join(h.process().withRulesetHint(err), h.process().setOutput("workflows", strings.Join(due, " ")))
}
