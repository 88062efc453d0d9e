package repairing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

const maxReason = 200

// Freeze stores a freeze or unfreeze in each project that it concerns. It returns sentences that say
// what is frozen now, with the names and texts of users passed through quote.
func (e Env) Freeze(ctx context.Context, act record.FreezeAct, quote func(string) string) (lines []string, err error) {
	act.Reason = redact.Text(strings.Join(strings.Fields(act.Reason), " "))
	switch {
	case act.Reason == "" && !act.Ends:
		return nil, repository.Refusef("a freeze needs a reason; add --reason")
	case utf8.RuneCountInString(act.Reason) > maxReason || strings.ContainsFunc(act.Reason, unicode.IsControl):
		return nil, repository.Refusef("the reason must be plain text of at most %d characters", maxReason)
	}
	roots := slices.Compact(slices.Sorted(slices.Values(act.Members)))
	known, err := e.freezable(ctx, roots)
	if err != nil {
		return nil, err
	}
	message, overruled := "Freeze", false
	if act.Ends {
		message = "Unfreeze"
	}
	var ended []string
	for _, p := range e.storesOf(roots) {
		act.Members = lists.Among(roots, namesOf(known[p]))
		var before, after []record.Hold
		if err := repository.EditHolds(ctx, e.client, message, project.LedgerPrefix(p), e.Name, func(env *rootstate.Env) {
			if before = env.Holds.Freezes(); len(roots) == 0 || len(act.Members) > 0 {
				overruled = env.Act(act, known[p]) || overruled
			}
			after = env.Holds.Freezes()
		}); err != nil {
			return nil, err
		}
		if !slices.Contains(e.Projects, p) {
			continue
		}
		for _, hold := range after {
			lines = append(lines, "Frozen in "+e.describe(p, hold, quote))
		}
		for _, hold := range before {
			if len(roots)+len(after) == 0 && len(hold.Members) > 0 { // a freeze of roots that the command did not name
				ended = append(ended, "No longer frozen in "+e.describe(p, hold, quote))
			}
		}
	}
	if len(lines) == 0 {
		lines = []string{"Nothing is frozen in " + quote(e.Name) + " now."}
	}
	if overruled {
		lines = append(lines, "A later freeze or unfreeze takes precedence over this one.")
	}
	return append(ended, lines...), nil
}

// storesOf returns the workspace projects under which a freeze or unfreeze is stored on the ledger. A freeze of the
// whole environment is always stored at the top too, where projects that are added later read it.
func (e Env) storesOf(roots []string) []string {
	if len(roots) > 0 || slices.Contains(e.Projects, "") {
		return e.Projects
	}
	return append(slices.Clone(e.Projects), "")
}

// freezable checks roots, and returns those that each project has.
func (e Env) freezable(ctx context.Context, roots []string) (map[string][]rootstate.Identity, error) {
	known, names := map[string][]rootstate.Identity{}, map[string][]string{}
	for _, find := range []func(context.Context, string) ([]rootstate.Identity, error){e.declared, e.frozen, e.deployed} {
		for _, p := range e.Projects {
			if e.checkRoots(roots, names) == nil && len(known) == len(e.Projects) || len(roots) == 0 {
				return known, nil
			}
			found, err := find(ctx, p)
			if err != nil {
				return nil, err
			}
			found = slices.DeleteFunc(found, func(root rootstate.Identity) bool { return slices.Contains(names[p], root.Name) })
			known[p] = append(known[p], found...)
			names[p] = namesOf(known[p])
		}
	}
	return known, e.checkRoots(roots, names)
}

func (e Env) declared(ctx context.Context, projectName string) ([]rootstate.Identity, error) {
	return e.identities(ctx, e.tip, projectName)
}

// frozen returns the roots that a freeze names, so that one can be unfrozen after it was deleted.
func (e Env) frozen(ctx context.Context, projectName string) (roots []rootstate.Identity, _ error) {
	snap, err := e.client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	env, err := repository.ReadHolds(snap, project.LedgerPrefix(projectName), e.Name)
	for _, hold := range env.Holds.Freezes() {
		for _, name := range hold.Members {
			roots = append(roots, rootstate.Identity{Name: name, Component: "frozen " + name, State: hold.States[name]})
		}
	}
	return roots, err
}

// deployed returns the roots of the commits that the environment has deployed or started to, which include
// those that wait to be destroyed or renamed.
func (e Env) deployed(ctx context.Context, projectName string) (roots []rootstate.Identity, _ error) {
	env, err := repository.EnvOf(ctx, e.client, projectName, e.Name)
	if err != nil {
		return nil, err
	}
	if env.Base() == "" { // the first apply has yet to choose its base
		snap, snapErr := e.client.Snapshot(ctx)
		line, lineErr := repository.MainlineOf(e.client, snap, e.Name, projectName).Walk(ctx, e.tip, git.Walk{})
		if err := errors.Join(snapErr, lineErr); err != nil {
			return nil, err
		}
		env.First, err = history.In(snap, project.LedgerPrefix(projectName), e.Name).RecordedFrom(line)
		if err != nil {
			return nil, err
		}
	}
	for _, commit := range lists.Without(env.Deployments(), []string{"", e.tip}) {
		found, err := e.identities(ctx, commit, projectName)
		if err != nil && repository.ForUser(err) == nil {
			return nil, err
		}
		for _, root := range found {
			root.Kind = "" // it is deployed, but the tip does not declare it
			roots = append(roots, root)
		}
	}
	return roots, nil
}

func (e Env) describe(projectName string, hold record.Hold, quote func(string) string) string {
	names := func(roots []string) string {
		quoted := make([]string, len(roots))
		for i, root := range roots {
			quoted[i] = quote(root)
		}
		return strings.Join(quoted, ", ")
	}
	what, where := names(hold.Members), quote(e.Name)
	if len(hold.Members) == 0 {
		what = "every root"
	}
	if len(hold.Except) > 0 {
		what += " except " + names(hold.Except)
	}
	if projectName != "" {
		where += " of " + quote(projectName)
	}
	since, _ := time.Parse(time.RFC3339Nano, hold.Timestamp) // checked when it was read
	return fmt.Sprintf("%s: %s, by %s since %s. Reason: %s", where, what, quote(e.client.Repo.Instance.ShortName(hold.By)), since.UTC().Format("2006-01-02 15:04 UTC"), quote(hold.Reason))
}
