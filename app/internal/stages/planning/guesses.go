package planning

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"strings"
	"sync"

	"github.com/chant-bot/chant/app/internal/rules/relocation"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

// anchorOf returns the path that a root was found by.
func anchorOf(p project.Project, root project.Root) string {
	return path.Join(p.Dir, cmp.Or(root.Origin.Path, root.Dir))
}

// anchors caches, by commit, the paths by which roots were declared there.
type anchors struct {
	mu sync.Mutex
	at map[string]map[string]bool
}

// checkGuess refuses to create resources in an empty state that is only a guess. A root that existed before its
// declaration probably has them in another state.
func (p *planner) checkGuess(ctx context.Context, target engine.Target, planned engine.Planned) error {
	if planned.Stored == nil || !planned.Stored.Empty || planned.NoChanges || target.Destroy || p.in.instance != nil {
		return nil
	}
	problem, err := p.unconfirmed(ctx, target.Root)
	if problem != "" {
		return failure.Refusef("%s", problem)
	}
	return err
}

// unconfirmed says why a root with an empty state must not apply, or returns "".
func (s *Session) unconfirmed(ctx context.Context, root project.Root) (string, error) {
	guesses := root.StateGuesses()
	if len(guesses) == 0 {
		return "", nil
	}
	if confirmed, err := s.in.hasApplied(ctx, root.Name); err != nil || confirmed {
		return "", err
	}
	if older, err := s.in.predatesDeclaration(ctx, anchorOf(s.in.Project, root)); err != nil || !older {
		return "", err
	}
	return fmt.Sprintf(`%s:%d: root %s is older than its declaration, and its state is empty. Its %s is a guess, so its resources may be in another state. `+
		`Correct that setting. If the root was never applied, remove the setting from "guess"`, root.File, root.Line, root.Name, strings.Join(guesses, " and ")), nil
}

// hasApplied reports whether chant has applied a root to a state with resources, which confirms the guesses about it.
func (in PlanInput) hasApplied(ctx context.Context, root string) (bool, error) {
	if in.States != nil {
		return in.States.Roots[root].Resources > 0, nil
	}
	snap, err := in.Site.Snapshot(ctx)
	if err != nil {
		return false, err
	}
	env, err := repository.ReadStates(snap, project.LedgerPrefix(in.Project.Member), in.Env.Name)
	return env.States.Roots[root].Resources > 0, err
}

// predatesDeclaration reports whether a path was no root in the commit that added it, or may have had another name before.
func (in PlanInput) predatesDeclaration(ctx context.Context, anchor string) (bool, error) {
	pathspec := anchor
	if anchor == "." {
		pathspec = ""
	}
	commits, err := in.Site.Clone.Changing(ctx, in.Checkout.Commit, pathspec)
	if err != nil || len(commits) == 0 { // it is in a submodule, or generated
		return true, err
	}
	first := commits[len(commits)-1]
	if moved, err := in.mayHaveMovedTo(ctx, first, anchor); err != nil || moved {
		return true, err
	}
	added, known := first.SHA, &in.scope.anchors
	known.mu.Lock()
	defer known.mu.Unlock()
	if known.at[added] == nil {
		if known.at[added], err = in.anchorsAt(ctx, added); err != nil {
			return false, err
		}
	}
	return !known.at[added][anchor], nil
}

// mayHaveMovedTo reports whether the commit that adds a path may have moved a root there.
func (in PlanInput) mayHaveMovedTo(ctx context.Context, c git.Commit, anchor string) (bool, error) {
	if c.Parent == "" {
		return false, nil
	}
	files, err := in.Site.Clone.ChangedFiles(ctx, c.Parent, c.SHA)
	if err != nil {
		return false, err
	}
	remaining, err := in.Site.Clone.ObjectIDs(ctx, c.SHA, files...)
	if err != nil || len(remaining) == len(files) {
		return false, err
	}
	var added, deleted []relocation.File
	for _, file := range files {
		switch {
		case remaining[file] == "":
			deleted = append(deleted, in.fileAt(ctx, c.Parent, file))
		case strings.HasPrefix(file+"/", anchor+"/"):
			added = append(added, in.fileAt(ctx, c.SHA, file))
		}
	}
	return relocation.MayHaveMoved(added, deleted), context.Cause(ctx)
}

func (in PlanInput) fileAt(ctx context.Context, commit, name string) relocation.File {
	file := relocation.File{Path: name, Config: tfscan.IsConfig(name)}
	if !file.Config && !relocation.IsSettings(name) {
		return file
	}
	text, _, err := in.Site.Clone.ReadFile(ctx, commit, name)
	valid := err == nil // a link has no text
	if valid && file.Config {
		file.Addresses, valid = tfscan.Addresses(name, text)
	} else {
		file.Text = string(text)
	}
	file.Opaque = !valid
	return file
}

func (in PlanInput) anchorsAt(ctx context.Context, commit string) (map[string]bool, error) {
	found := map[string]bool{}
	if _, err := in.Site.Declaration(ctx, commit); failure.ForUser(err) != nil { // spares a checkout
		return found, nil //nolint:nilerr // it declares nothing
	}
	return found, in.withCommit(ctx, commit, func(s *scanned) error {
		if s != nil {
			for _, root := range s.project.Roots {
				found[anchorOf(s.project, root)] = true
			}
		}
		return nil
	})
}
