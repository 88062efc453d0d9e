package ledger

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/gate"
)

// maxAttempts bounds how often a group is decided and written again because
// another writer was faster.
const maxAttempts = 10

// errAgain means that another writer was faster, so the update must be decided again on the new tip.
var errAgain = errors.New("conflict with a concurrent write")

// serve writes one group of requests, and retries when another writer was faster.
func (l *Ledger) serve(ctx context.Context, group []*request) {
	if !slices.ContainsFunc(group, func(r *request) bool { return !r.fetched }) {
		if err := l.round(ctx, group, l.assume); !errors.Is(err, errAgain) {
			l.settle(ctx, group, err)
			return
		}
	}
	var last error
	for attempt := range maxAttempts {
		err := l.round(ctx, group, l.sync)
		if !errors.Is(err, errAgain) {
			l.settle(ctx, group, err)
			return
		}
		last = err
		l.contended.Add(1)
		if !pause(ctx, attempt) {
			break
		}
	}
	l.settle(ctx, group, fmt.Errorf("%w: %w", ErrContended, last))
}

// settle gives a group's error to its requests. If their files cannot be written together, it retries each request alone,
// so that a bad one does not fail the others.
func (l *Ledger) settle(ctx context.Context, group []*request, err error) {
	switch {
	case err == nil:
	case errors.Is(err, errBadGroup) && len(group) > 1:
		for _, r := range group {
			l.serve(ctx, []*request{r})
		}
	default:
		for _, r := range group {
			r.finish(Written{}, err)
		}
	}
}

// pause waits before a retry, for a random time that grows with each attempt. It returns false if ctx ended.
func pause(ctx context.Context, attempt int) bool {
	most := min(20*time.Millisecond<<attempt, time.Second)
	timer := time.NewTimer(rand.N(most)) //nolint:gosec // spreads writers, guards nothing
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// decision is what one member of a group wants.
type decision struct {
	request *request
	files   []File // to write
	err     error
}

func (d decision) mayStayLocal() bool {
	return slices.ContainsFunc(d.files, func(f File) bool { return !f.RemoteOnly })
}

// round makes one attempt: it reads the ledger with look, has each request decide, and writes. When it returns nil, every
// request has its outcome. None gets it before the write, because a decision may rest on an earlier request's files.
func (l *Ledger) round(ctx context.Context, group []*request, look func(context.Context) (state, error)) error {
	at, err := look(ctx)
	if errors.Is(err, git.ErrRefMoved) {
		return fmt.Errorf("%w: %w", errAgain, err)
	}
	if err != nil {
		return err
	}
	base, err := l.believed(ctx, at.tip)
	if err != nil {
		return err
	}
	decisions, files, message := decideAll(base, group)
	written := Written{Tip: at.tip, Pushed: at.remote != "" && at.remote == at.tip}
	if len(group) == 1 {
		at.deletion = group[0].deletion
	}
	at.remoteOnly = !slices.ContainsFunc(decisions, decision.mayStayLocal)
	replaced := false
	if len(files) > 0 {
		if written, replaced, err = l.writeOrReplace(ctx, at, base, decisions, files, message); err != nil {
			return err
		}
	}
	if written.Tip == at.tip { // nothing was pushed, so check that the tip is current
		if err := l.confirm(ctx, at); err != nil {
			return err
		}
	}
	for _, d := range decisions {
		switch {
		case d.err != nil:
			d.request.finish(Written{}, d.err)
		case replaced && len(d.files) > 0:
			d.request.done <- outcome{written: written, replaced: replaceable(d.files)}
		case len(d.files) > 0:
			d.request.finish(written, nil)
		default:
			d.request.finish(Written{Tip: written.Tip, Pushed: written.Pushed}, nil)
		}
	}
	return nil
}

// decideAll runs the decisions in order of arrival, each on what those before
// it add.
func decideAll(base *Snapshot, group []*request) ([]decision, map[string][]byte, string) {
	var decisions []decision
	var messages []string
	added := map[string][]byte{}
	for _, r := range group {
		seen := base.with(r.ctx, added)
		a, present := r.ask(seen)
		if !present {
			continue
		}
		d := decision{request: r, err: a.err}
		if a.err == nil && len(a.files) > 0 {
			var next map[string][]byte
			next, d.err = seen.after(a.files)
			if d.err == nil {
				added = next
				d.files = a.files
				messages = append(messages, r.message)
			}
		}
		decisions = append(decisions, d)
	}
	return decisions, added, commitMessage(messages)
}

// after returns the content of all files added to the snapshot so far, with files applied on top.
func (s *Snapshot) after(files []File) (map[string][]byte, error) {
	next := s.with(s.ctx, s.added)
	if next.added == nil {
		next.added = map[string][]byte{}
	}
	for _, f := range files {
		if err := git.CheckPath(f.Path); err != nil {
			return nil, err
		}
		content := slices.Clone(f.Content)
		if f.Append {
			if len(f.Content) == 0 || bytes.ContainsAny(f.Content, "\n\r") {
				return nil, fmt.Errorf("appending to %s: a line must be one non-empty line", f.Path)
			}
			old, _, err := next.Read(f.Path)
			if err != nil {
				return nil, err
			}
			content = gate.AppendLine(old, f.Content)
		}
		if !f.Append && next.isRedacted(f.Path) {
			continue
		}
		next.added[f.Path] = content
	}
	return next.added, nil
}

// commitMessage returns the message that all requests share, or else a count of records with their messages below it.
func commitMessage(messages []string) string {
	distinct := slices.Compact(slices.Sorted(slices.Values(messages)))
	if len(distinct) == 1 {
		return distinct[0]
	}
	return fmt.Sprintf("%d ledger records\n\n%s", len(messages), strings.Join(distinct, "\n"))
}

// skippingCI marks a commit for the CI services that build every branch. CircleCI reads only the start of a message.
func skippingCI(message string) string {
	subject, body, _ := strings.Cut(message, "\n")
	return subject + "\n\n[skip ci]\n" + body
}

// errBadGroup says that what a group decided can't be written together.
var errBadGroup = errors.New("these files can't be written")

// write makes one commit on exactly the tip that was decided on, and lands it.
func (l *Ledger) write(ctx context.Context, at state, base *Snapshot, files map[string][]byte, message string) (Written, error) {
	all, err := base.withCorrections(files)
	if err != nil {
		return Written{}, err
	}
	tree, err := l.clone.WriteTree(ctx, base.tree, all)
	if err != nil {
		return Written{}, fmt.Errorf("%w: %w", errBadGroup, err)
	}
	if tree == base.tree {
		return Written{Tip: at.tip, Pushed: at.remote != "" && at.remote == at.tip}, nil
	}
	who, err := l.clone.Identity(ctx)
	if err != nil {
		return Written{}, err
	}
	by := git.Signature{Person: who, At: l.now()}
	spec := git.CommitSpec{Tree: tree, Author: by, Committer: by, Message: l.sealed(skippingCI(message), tree, at.tip)}
	if at.tip != "" {
		spec.Parents = []string{at.tip}
	}
	commit, err := l.clone.WriteCommit(spec)
	if err != nil {
		return Written{}, fmt.Errorf("writing %s: %w", named(files), err)
	}
	written, err := l.land(ctx, at, commit)
	if err != nil {
		return Written{}, fmt.Errorf("writing %s: %w", named(files), err)
	}
	l.appended.Add(1)
	return written, nil
}

// named lists the first few paths of a write, for an error message.
func named(files map[string][]byte) string {
	const most = 3
	paths := slices.Sorted(maps.Keys(files))
	if len(paths) <= most {
		return strings.Join(paths, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(paths[:most], ", "), len(paths)-most)
}
