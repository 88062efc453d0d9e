package usecase

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/tfscan"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

// Origin is what a pull request's plan was made from, beyond the hashes of its sources.
type Origin struct {
	// Head was merged into Base, the tip of the base branch.
	Head string `json:"head"`
	Base string `json:"base"`
	// Started tells which applies the plan may not have seen.
	Started time.Time `json:"started"`
	// Engines are the planners' versions, and Nothing their word that nothing is to apply, by member.
	Engines map[string]string `json:"engines"`
	Nothing map[string]bool   `json:"nothing"`
}

func (p *PlanSet) setOrigin(base, head string, started time.Time) {
	p.origin = &Origin{Started: started, Head: head, Base: base, Engines: map[string]string{}, Nothing: p.Nothing()}
	for name, m := range p.Members {
		p.origin.Engines[name] = m.Planned.Engine
	}
}

// origin is empty for a plan that an earlier release stored.
func (s Shown) origin() Origin { return *cmp.Or(s.Origin, &Origin{}) }

// revision is the members of a plan as one commit has them.
type revision struct {
	sources  map[string]string
	settings map[string]string // the source without its files
	inputs   map[string]*tfscan.Inputs
	declares func(file string) bool
}

// revisions computes the sources that a plan's members have at other commits, without
// running a planner.
type revisions struct {
	in     PlanInput
	shown  Shown
	byTree map[string]revision
}

func (st *Stage) revisions(site *Site, env project.Env, member string, shown Shown) *revisions {
	in := PlanInput{Site: site, Env: env, kinds: st.Registry(), Project: project.Project{Member: member}, RunDir: filepath.Join(st.Dir, "sources-"+st.NewID())}
	return &revisions{in: in, shown: shown, byTree: map[string]revision{}}
}

// at has no members if commit is "" or has no valid declaration.
func (r *revisions) at(ctx context.Context, commit string) (revision, error) {
	rev := revision{sources: map[string]string{}, settings: map[string]string{}, inputs: map[string]*tfscan.Inputs{}, declares: project.IsDeclaration}
	if commit == "" {
		return rev, nil
	}
	tree, err := r.in.Site.Clone.TreeOf(ctx, commit)
	if known, ok := r.byTree[tree]; err != nil || ok {
		return known, err
	}
	defer os.RemoveAll(r.in.RunDir)
	err = r.in.withCommit(ctx, commit, func(s *scanned) error {
		if s == nil {
			return nil
		}
		rev.declares = s.declares
		var failed error
		for _, c := range s.project.Components {
			for _, ref := range MembersOf(c) {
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

func (r *revisions) add(rev revision, s *scanned, ref StepRef) error {
	root, inputs := s.inputsOf(ref)
	m, name := newMember(ref), ref.Member()
	m.planned.Planned.Engine = r.shown.origin().Engines[name]
	settings, err := sourceSettings(root, m, r.in.Env)
	if err == nil && inputs == nil { // a component of gates
		inputs, err = s.tree.Paths()
	}
	if err != nil {
		return err
	}
	files, err := inputs.Hashes()
	if err != nil {
		return err
	}
	rev.inputs[name] = inputs
	if rev.settings[name], err = sourceV2(settings, root, nil, ""); err == nil {
		rev.sources[name], err = sourceV2(settings, root, files, "")
	}
	return err
}

// changed lists the files that differ between two commits and affect a member of now.
func (r *revisions) changed(ctx context.Context, now revision, member, from, to string) ([]string, error) {
	all, err := r.in.Site.Clone.ChangedFiles(ctx, from, to)
	inputs := now.inputs[member]
	if err != nil || inputs == nil {
		return all, err
	}
	files := inputs.Among(all)
	declarations := slices.DeleteFunc(all, func(file string) bool { return !now.declares(file) })
	if len(declarations) == 0 {
		return files, nil
	}
	before, err := r.at(ctx, from)
	if err != nil {
		return nil, err
	}
	after, err := r.at(ctx, to)
	if before.settings[member] != after.settings[member] {
		files = withNew(files, declarations)
	}
	return files, err
}

// plannedCommit returns the merge that a plan of a pull request was made of. It is "" on a
// conflict, and if a force push removed one of the commits.
func (s *Site) plannedCommit(ctx context.Context, number int, base, head string) (string, error) {
	if !git.IsCommitID(base) || !git.IsCommitID(head) {
		return "", nil
	}
	err := s.FetchHead(ctx, number, head)
	if err == nil {
		_, err = s.Clone.MergeBase(ctx, base, head)
	}
	if errors.Is(err, git.ErrUnknownRevision) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	commit, _, _, err := s.Clone.MergeResult(ctx, base, head)
	return commit, err
}
