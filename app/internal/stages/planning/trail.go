package planning

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

// trail is what the merges after a root's last apply did to it. A destroy does not run their code,
// but must not defeat it.
type trail struct {
	// name and state are the last that it had, and at is the commit with that code.
	name  string
	state stateID
	at    *scanned

	names     []string
	files     []string // its inputs that changed
	gone      bool
	abandoned bool
	// last is the newest commit that declares it, and left says that only an edit of the rules ended that.
	last *scanned
	left bool
}

// landing is a merge or a pushed commit.
type landing struct {
	base, commit string
	files        []string
}

// landingsSince lists them oldest first.
func (in PlanInput) landingsSince(ctx context.Context, commit string) (all []landing, err error) {
	line, snap, err := in.lineSince(ctx, commit)
	if err != nil {
		return nil, err
	}
	landings, err := history.In(snap, project.LedgerPrefix(in.Project.Member), in.Env.Name).Landings(line)
	if err != nil {
		return nil, err
	}
	for _, l := range slices.Backward(landings) {
		if l.From == "" { // the repository's first commit
			continue
		}
		files, err := in.Site.Clone.ChangedFiles(ctx, l.From, l.To)
		if err != nil {
			return nil, err
		}
		all = append(all, landing{l.From, l.To, files})
	}
	return all, nil
}

// follow traces a root of before through the later landings, by its name or its state.
func (in PlanInput) follow(ctx context.Context, before *scanned, name string, landings []landing) (trail, error) {
	t := trail{name: name, state: before.stateOf(name), at: before, last: before, names: []string{name}}
	for _, l := range landings {
		inputs := t.at.roots[t.name].Inputs
		files := slices.DeleteFunc(slices.Clone(l.files), func(file string) bool { return !inputs.Touched([]string{file}) })
		if len(files) == 0 && !slices.ContainsFunc(l.files, in.scope.declares) {
			continue
		}
		at, err := in.scanAt(ctx, l.commit)
		if err != nil {
			return t, err
		} else if at == nil {
			continue
		}
		wasGone := t.gone
		if t.advance(at, files); !t.gone {
			t.last = at
		} else if !wasGone {
			if t.left, err = in.leftByRules(ctx, t.last, at, t.name); err != nil {
				return t, err
			}
		}
	}
	if !t.gone { // a pull request removes it
		var err error
		if t.left, err = in.leftByRules(ctx, t.last, in.scope.scanned, t.name); err != nil {
			return t, err
		}
	}
	t.abandoned = t.abandoned || slices.ContainsFunc(t.names, in.scope.project.Abandons)
	return t, nil
}

func (t *trail) advance(at *scanned, files []string) {
	name := t.name
	if at.roots[name] == nil {
		names := slices.Sorted(maps.Keys(at.roots))
		i := slices.IndexFunc(names, func(other string) bool { return at.stateOf(other) == t.state })
		if i < 0 {
			t.gone, t.abandoned = true, t.abandoned || slices.ContainsFunc(t.names, at.project.Abandons)
			return
		}
		name = names[i]
	}
	state := at.stateOf(name)
	if state.location.InCheckout() { // it has lost its backend, and cannot apply
		state = t.state
	}
	if t.gone || len(files) > 0 || name != t.name || state != t.state {
		*t = trail{name: name, state: state, at: at, names: lists.Union(t.names, []string{name}), files: lists.Union(t.files, files)}
	}
}

// protection matches the settings that keep a resource from being destroyed.
var protection = regexp.MustCompile(`(?m)(prevent_destroy|skip_destroy|(deletion|termination)_protection\w*)"?\s*[=:]\s*true|\bdestroy"?\s*[=:]\s*false|^removed\s*\{|DeletionPolicy"?\s*:\s*["']?(Retain|Snapshot)|DeletionProtection\w*"?\s*:\s*["']?true|deletion-policy"?\s*:\s*["']?abandon`)

// checkTrail refuses a destroy that would use the wrong state, or ignore a newer protection.
func (in PlanInput) checkTrail(ctx context.Context, before *scanned, t trail) error {
	if t.state != before.stateOf(t.names[0]) {
		return failure.Refusef("a merge that has not applied moves its state; %s", removeLater)
	}
	return in.checkProtection(ctx, before, t)
}

const removeLater = "remove it only after that has applied, and restore it if it is removed already"

func (in PlanInput) checkProtection(ctx context.Context, before *scanned, t trail) error {
	for _, file := range t.files {
		then, _, thenErr := in.Site.Clone.ReadFile(ctx, before.checkout.Commit, file)
		last, _, err := in.Site.Clone.ReadFile(ctx, t.at.checkout.Commit, file)
		if err := cmp.Or(thenErr, err); err != nil && !errors.As(err, new(*git.UnfitError)) { // a link or a submodule
			return err
		}
		if len(protection.FindAll(last, -1)) > len(protection.FindAll(then, -1)) {
			return failure.Refusef("a merge that has not applied protects or forgets a resource in %s; %s", file, removeLater)
		}
	}
	return nil
}
