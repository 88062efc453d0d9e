package removals

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/deployed"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/lists"
)

// trail is what happened to a removed root in the merges after its last apply. The destroy uses the applied code, so it
// has to be refused if those merges moved the state or protected a resource.
type trail struct {
	// name and state are the root's latest, and at is the last commit that changed it.
	name  string
	state scanning.StateID
	at    *scanning.Scan

	names     []string
	files     []string // its inputs that changed
	gone      bool
	abandoned bool
	// last is the newest commit that declares the root. left says that its files remained after that.
	last *scanning.Scan
	left bool
}

// follow traces a root of an earlier commit through the later merges, by its name or its state.
func (f *finder) follow(ctx context.Context, before *scanning.Scan, name string, landings []deployed.Landing) (trail, error) {
	t := trail{name: name, state: before.StateOf(name), at: before, last: before, names: []string{name}}
	for _, l := range landings {
		inputs := t.at.Roots[t.name].Inputs
		files := slices.DeleteFunc(slices.Clone(l.Files), func(file string) bool { return !inputs.Touched([]string{file}) })
		if len(files) == 0 && !slices.ContainsFunc(l.Files, f.scope.IsDeclaration) {
			continue
		}
		at, err := f.scope.Scanner.At(ctx, l.Commit)
		if err != nil {
			return t, err
		} else if at == nil {
			continue
		}
		wasGone := t.gone
		if t.advance(at, files); !t.gone {
			t.last = at
		} else if !wasGone {
			t.left, err = droppedWithFiles(ctx, f.scope.Client.Clone, t.last, at, t.name)
			if err != nil {
				return t, err
			}
		}
	}
	if !t.gone { // no merge removed it, so the planned pull request does
		var err error
		t.left, err = droppedWithFiles(ctx, f.scope.Client.Clone, t.last, f.scope.Scan, t.name)
		if err != nil {
			return t, err
		}
	}
	t.abandoned = t.abandoned || slices.ContainsFunc(t.names, f.scope.Project.Abandons)
	return t, nil
}

func (t *trail) advance(at *scanning.Scan, files []string) {
	name := t.name
	if at.Roots[name] == nil {
		names := slices.Sorted(maps.Keys(at.Roots))
		i := slices.IndexFunc(names, func(other string) bool { return at.StateOf(other) == t.state })
		if i < 0 {
			t.gone = true
			t.abandoned = t.abandoned || slices.ContainsFunc(t.names, at.Project.Abandons)
			return
		}
		name = names[i]
	}
	state := at.StateOf(name)
	if state.Location.InCheckout() { // a root without a backend is never applied, so keep its last state
		state = t.state
	}
	if t.gone || len(files) > 0 || name != t.name || state != t.state {
		*t = trail{name: name, state: state, at: at, names: lists.Union(t.names, []string{name}), files: lists.Union(t.files, files)}
	}
}

// protection matches the settings that keep a resource from being destroyed.
var protection = regexp.MustCompile(`(?m)(prevent_destroy|skip_destroy|(deletion|termination)_protection\w*)"?\s*[=:]\s*true|\bdestroy"?\s*[=:]\s*false|^removed\s*\{|DeletionPolicy"?\s*:\s*["']?(Retain|Snapshot)|DeletionProtection\w*"?\s*:\s*["']?true|deletion-policy"?\s*:\s*["']?abandon`)

// checkTrail refuses a destroy if a merge that was never applied has moved the root's state or protected one of its
// resources.
func (f *finder) checkTrail(ctx context.Context, before *scanning.Scan, t trail) error {
	if t.state != before.StateOf(t.names[0]) {
		return repository.Refusef("a merge that has not applied moves its state; %s", removeLater)
	}
	return f.checkProtection(ctx, before, t)
}

const removeLater = "remove it only after that has applied, and restore it if it is removed already"

func (f *finder) checkProtection(ctx context.Context, before *scanning.Scan, t trail) error {
	for _, file := range t.files {
		then, _, thenErr := f.scope.Client.Clone.ReadFile(ctx, before.Checkout.Commit, file)
		last, _, err := f.scope.Client.Clone.ReadFile(ctx, t.at.Checkout.Commit, file)
		if err := cmp.Or(thenErr, err); err != nil && !errors.As(err, new(*git.UnfitError)) { // a link or a submodule has no text to compare
			return err
		}
		if len(protection.FindAll(last, -1)) > len(protection.FindAll(then, -1)) {
			return repository.Refusef("a merge that has not applied protects or forgets a resource in %s; %s", file, removeLater)
		}
	}
	return nil
}
