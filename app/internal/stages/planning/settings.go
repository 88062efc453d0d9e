package planning

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Settings implements history.Code.
func (d Declared) Settings(ctx context.Context, env, member, from, to string) (rootstate.SettingsEdit, error) {
	edit, _, err := d.settings(ctx, env, member, from, to)
	return edit, err
}

// settings is Settings, and also returns the files that may have caused the edit.
func (d Declared) settings(ctx context.Context, env, member, from, to string) (_ rootstate.SettingsEdit, files []string, _ error) {
	before, beforeErr := d.scan(ctx, from)
	after, afterErr := d.scan(ctx, to)
	if err := cmp.Or(beforeErr, afterErr); err != nil || before == nil || after == nil {
		return rootstate.SettingsEdit{}, nil, err
	}
	named := d.Session.Scope.Scan
	for _, s := range []*scanning.Scan{before, after} {
		if s.Roots[member] != nil {
			named = s
		}
	}
	old, oldFiles, oldErr := before.SettingsOf(env, before.NameOf(member, named))
	now, files, err := after.SettingsOf(env, after.NameOf(member, named))
	edit := rootstate.SettingsEdit{Before: old, After: now}
	if slices.ContainsFunc(edit.Paths(), func(path string) bool { return strings.HasPrefix(path, scanning.EnvSettingsPrefix) }) {
		files = append(files, after.Checkout.Workspace.Declaration.File)
	}
	return edit, lists.Union(files, oldFiles), errors.Join(oldErr, err)
}
