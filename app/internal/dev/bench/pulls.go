package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges/forgetest"
)

// propose opens a pull request that writes one file.
func (w *world) propose(branch, path, text string) (*forgetest.Pull, error) {
	if _, err := w.repo.Commit(branch, map[string]string{path: text}, w.bob); err != nil {
		return nil, err
	}
	return w.repo.OpenPullRequest(w.bob, branch, "main", "Change "+path)
}

// mergeReadme merges a pull request that concerns no root, and passes its check.
func (w *world) mergeReadme(ctx context.Context) error {
	pr, err := w.propose("readme", "README.md", "Unrelated.")
	if err != nil {
		return err
	}
	if err := w.quiet(ctx); err != nil {
		return err
	}
	merge, err := pr.Merge("merge", w.alice)
	if err != nil {
		return err
	}
	if _, err := w.repo.SetCheck(merge, "unit", "completed", "success"); err != nil {
		return err
	}
	return w.quiet(ctx)
}

// timePush pushes a new value of the first root, and times it from its deliveries until the note shows that value.
func (w *world) timePush(ctx context.Context, pr *forgetest.Pull, value string) (time.Duration, error) {
	files := map[string]string{}
	w.addRoot(files, rootName(0), value)
	w.post.hold(all)
	head, err := pr.Push(files, w.bob)
	if err != nil {
		return 0, err
	}
	if err := w.quiet(ctx); err != nil {
		return 0, err
	}
	begin := time.Now()
	if err := w.post.release(ctx); err != nil {
		return 0, err
	}
	err = w.await(ctx, "the note of "+value, func() (bool, error) {
		if s := w.repo.Status(head, "chant/plan"); s.State == "failure" || s.State == "error" {
			return false, fmt.Errorf("the plan is %s: %s", s.State, noteOf(pr))
		}
		return strings.Contains(noteOf(pr), value), nil
	})
	took := time.Since(begin)
	if err != nil {
		return 0, err
	}
	return took, w.settled(ctx, pr, value)
}

// settled waits until the server has nothing to do, and fails unless the note then shows the text.
func (w *world) settled(ctx context.Context, pr *forgetest.Pull, text string) error {
	if err := w.rendered(ctx); err != nil {
		return err
	}
	return shows(pr, text)
}

// shows fails unless the note has a current plan of the pull request's head, with the text in it.
func shows(pr *forgetest.Pull, text string) error {
	note := noteOf(pr)
	current := planned(pr) && strings.Contains(note, project.Short(pr.Head())) && !strings.Contains(note, "This plan is outdated")
	if !current || !strings.Contains(note, text) {
		return fmt.Errorf("%s has no current plan of %s with %q:\n%s", pr.URL(), pr.Head(), text, note)
	}
	return nil
}
