package statecheck

import (
	"context"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/project"
)

// UnconfirmedGuess returns why a root with an empty state must not apply, or "". That is so if chant init has guessed
// where its state is, and the root's code is older than its declaration.
func UnconfirmedGuess(ctx context.Context, s *scoping.Scope, root project.Root) (string, error) {
	guesses := root.StateGuesses()
	if len(guesses) == 0 {
		return "", nil
	}
	if confirmed, err := hasApplied(ctx, s, root.Name); err != nil || confirmed {
		return "", err
	}
	if older, err := predatesDeclaration(ctx, s, scanning.AnchorOf(s.Linked, root)); err != nil || !older {
		return "", err
	}
	return fmt.Sprintf(`%s:%d: root %s is older than its declaration, and its state is empty. Its %s is a guess, so its resources may be in another state. `+
		`Correct that setting. If the root was never applied, remove the setting from "guess"`, root.File, root.Line, root.Name, strings.Join(guesses, " and ")), nil
}

// hasApplied reports whether chant has applied a root to a state with resources, which confirms any guess about where
// that state is.
func hasApplied(ctx context.Context, s *scoping.Scope, root string) (bool, error) {
	if s.History.States != nil {
		return s.History.States.Roots[root].Resources > 0, nil
	}
	snap, err := s.Client.Snapshot(ctx)
	if err != nil {
		return false, err
	}
	env, err := repository.ReadStates(snap, project.LedgerPrefix(s.Project.ProjectName), s.Env.Name)
	return env.States.Roots[root].Resources > 0, err
}

// predatesDeclaration reports whether a root's path was added before it was declared as a root, or may have been moved
// there from another path.
func predatesDeclaration(ctx context.Context, s *scoping.Scope, anchor string) (bool, error) {
	pathspec := anchor
	if anchor == "." {
		pathspec = ""
	}
	commits, err := s.Client.Clone.Changing(ctx, s.Checkout.Commit, pathspec)
	if err != nil || len(commits) == 0 { // the path is in a submodule, or is generated
		return true, err
	}
	first := commits[len(commits)-1]
	if moved, err := mayHaveMovedTo(ctx, s.Client.Clone, first, anchor); err != nil || moved {
		return true, err
	}
	anchors, err := s.Scanner.AnchorsAt(ctx, first.SHA)
	if err != nil {
		return false, err
	}
	return !anchors[anchor], nil
}

// mayHaveMovedTo reports whether the commit that adds a path may have moved a root there.
func mayHaveMovedTo(ctx context.Context, clone *git.Clone, c git.Commit, anchor string) (bool, error) {
	if c.Parent == "" {
		return false, nil
	}
	files, err := clone.ChangedFiles(ctx, c.Parent, c.SHA)
	if err != nil {
		return false, err
	}
	remaining, err := clone.ObjectIDs(ctx, c.SHA, files...)
	if err != nil || len(remaining) == len(files) {
		return false, err
	}
	var added, deleted []lineage.ChangedFile
	for _, file := range files {
		switch {
		case remaining[file] == "":
			deleted = append(deleted, fileAt(ctx, clone, c.Parent, file))
		case strings.HasPrefix(file+"/", anchor+"/"):
			added = append(added, fileAt(ctx, clone, c.SHA, file))
		}
	}
	return lineage.MayHaveMoved(added, deleted), context.Cause(ctx)
}

func fileAt(ctx context.Context, clone *git.Clone, commit, name string) lineage.ChangedFile {
	file := lineage.ChangedFile{Path: name, Config: tfscan.IsConfig(name)}
	if !file.Config && !lineage.IsToolSettings(name) {
		return file
	}
	text, _, err := clone.ReadFile(ctx, commit, name)
	valid := err == nil // reading a symbolic link fails
	if valid && file.Config {
		file.Addresses, valid = tfscan.Addresses(name, text)
	} else {
		file.Text = string(text)
	}
	file.Opaque = !valid
	return file
}
