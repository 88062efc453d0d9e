package planning

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// SetOrigin records the commits and the time of a pull request's plan.
func (p *PlanSet) SetOrigin(base, head string, started time.Time) {
	p.origin = &guards.Origin{Started: started, Head: head, Base: base, Engines: map[string]string{}, Nothing: p.Nothing(), Renamed: p.renamed, Rules: p.rules}
	p.origin.Uses = p.uses
	for name, m := range p.Members {
		p.origin.Engines[name] = m.Planned.Engine
		if slices.Contains(p.Selection.Changed, m.Component) || name == project.RulesMember {
			p.origin.Changed = append(p.origin.Changed, name)
		}
	}
	slices.Sort(p.origin.Changed)
}

// OriginOf returns the commits and the time of a plan. They are empty in a stored plan that lacks them.
func OriginOf(s guards.Shown) guards.Origin { return *cmp.Or(s.Origin, &guards.Origin{}) }

// Revision has the source hashes and inputs of a plan's members at one commit.
type Revision struct {
	Sources  map[string]string
	settings map[string]string // by member, the hash of its settings alone
	inputs   map[string]*tfscan.Inputs
	declares func(file string) bool
}

// Reads reports whether any of the files is an input of a member, or a declaration.
func (r Revision) Reads(member string, files []string) bool {
	if slices.ContainsFunc(files, r.declares) {
		return true
	}
	return r.inputs[member] != nil && r.inputs[member].Touched(files)
}

// Revisions computes the source hashes that a plan's members have at other commits, without running Terraform.
type Revisions struct {
	scanner *scanning.Scanner
	shown   guards.Shown
	byTree  map[string]Revision
}

// NewRevisions returns the revisions of the plan that shown describes.
func NewRevisions(st *stage.Stage, client *repository.Client, env project.Env, projectName string, shown guards.Shown) *Revisions {
	scanner := &scanning.Scanner{Client: client, Env: env, Kinds: st.Kinds, Project: projectName, RunDir: filepath.Join(st.Dir, "sources-"+st.NewID())}
	return &Revisions{scanner: scanner, shown: shown, byTree: map[string]Revision{}}
}

// At returns the revision at a commit. It has no members if commit is "" or has no valid declaration.
func (r *Revisions) At(ctx context.Context, commit string) (Revision, error) {
	rev := Revision{Sources: map[string]string{}, settings: map[string]string{}, inputs: map[string]*tfscan.Inputs{}, declares: project.IsDeclaration}
	if commit == "" {
		return rev, nil
	}
	tree, err := r.scanner.Client.Clone.TreeOf(ctx, commit)
	if known, ok := r.byTree[tree]; err != nil || ok {
		return known, err
	}
	defer os.RemoveAll(r.scanner.RunDir)
	err = r.scanner.WithCommit(ctx, commit, func(s *scanning.Scan) error {
		if s == nil {
			return nil
		}
		rev.declares = s.IsDeclaration
		var failed error
		for _, c := range s.Project.Components {
			for _, ref := range stepref.Members(c) {
				if r.shown.Sources[ref.Member()] != "" {
					failed = errors.Join(failed, r.add(rev, s, ref))
				}
			}
		}
		return failed
	})
	r.byTree[tree] = rev
	return rev, err
}

func (r *Revisions) add(rev Revision, s *scanning.Scan, ref stepref.Ref) error {
	root, inputs := s.InputsOf(ref)
	m := newMember(ref)
	name := ref.Member()
	m.planned.Planned.Engine = OriginOf(r.shown).Engines[name]
	settings, err := sourceSettings(root, m, r.scanner.Env)
	if err == nil && inputs == nil { // a component that has only gates
		inputs, err = s.Tree.Paths()
	}
	if err != nil {
		return err
	}
	files, err := inputs.Hashes()
	if err != nil {
		return err
	}
	rev.inputs[name] = inputs
	rev.settings[name], err = sourceV2(settings, root, nil, "")
	if err == nil {
		rev.Sources[name], err = sourceV2(settings, root, files, "")
	}
	return err
}

// Changed lists the files that differ between two commits and affect a member of the revision now. It ignores changes
// to comments and spacing.
func (r *Revisions) Changed(ctx context.Context, now Revision, member, from, to string) ([]string, error) {
	all, err := r.scanner.Client.Clone.ChangedFiles(ctx, from, to)
	inputs := now.inputs[member]
	if err != nil || inputs == nil {
		return all, err
	}
	files := history.CodeAmong(ctx, r.scanner.Client.Clone, inputs, all, from, to)
	declarations := slices.DeleteFunc(all, func(file string) bool { return !now.declares(file) })
	if len(declarations) == 0 {
		return files, nil
	}
	before, err := r.At(ctx, from)
	if err != nil {
		return nil, err
	}
	after, err := r.At(ctx, to)
	if before.settings[member] != after.settings[member] {
		files = lists.Union(files, declarations)
	}
	return files, err
}

// Unread returns those of the files that were not inputs of a member at a commit.
func (r *Revisions) Unread(ctx context.Context, commit, member string, files []string) ([]string, error) {
	then, err := r.At(ctx, commit)
	if err != nil || then.inputs[member] == nil {
		return files, err
	}
	return slices.DeleteFunc(lists.Without(files, then.inputs[member].Among(files)), then.declares), nil
}

// Uncancelled returns the merges without those that cancel out for a member: a merge and its later revert are both left
// out.
func (r *Revisions) Uncancelled(ctx context.Context, now Revision, member string, oldestFirst []record.Merge) ([]record.Merge, error) {
	return history.Uncancelled(ctx, r.scanner.Client.Clone, revisionCode{r, now}, r.scanner.Env.Name, member, oldestFirst)
}

// revisionCode implements history.Code.
type revisionCode struct {
	all *Revisions
	now Revision
}

func (c revisionCode) Inputs() map[string]*tfscan.Inputs { return c.now.inputs }

func (c revisionCode) Declares(file string) bool { return c.now.declares(file) }

// Settings implements history.Code. It reports all of a member's settings as one hash, because an approval stores no
// more than that.
func (c revisionCode) Settings(ctx context.Context, _, member, from, to string) (edit rootstate.SettingsEdit, _ error) {
	before, beforeErr := c.all.At(ctx, from)
	after, afterErr := c.all.At(ctx, to)
	if before.settings[member] != "" && after.settings[member] != "" {
		edit.Before = rootstate.Settings{"hash": before.settings[member]}
		edit.After = rootstate.Settings{"hash": after.settings[member]}
	}
	return edit, errors.Join(beforeErr, afterErr)
}
