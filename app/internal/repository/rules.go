package repository

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// Rules are the policies and owner rules of one environment and workspace project.
type Rules struct {
	project.Rulebook

	// central come from the central rules. They are not in the Rulebook, so no commit can change or remove them.
	central          []project.Rule
	client           *Client
	snap             *ledger.Snapshot
	env, projectName string
}

// ReadRules returns the policies and owner rules of the commit that declared env, and the earlier ones that are still
// in force there.
func ReadRules(ctx context.Context, s *Client, snap *ledger.Snapshot, env project.Env, projectName string) (Rules, error) {
	r := Rules{client: s, snap: snap, env: env.Name, projectName: projectName, central: Central(s).In(env.Name).Rules()}
	if env.DeclaredAt == "" {
		return r, nil
	}
	held, err := r.held(ctx, env.DeclaredAt)
	for _, commit := range lists.Union([]string{env.DeclaredAt}, held) {
		set, readErr := r.at(ctx, commit)
		r.Rulebook, err = append(r.Rulebook, set), errors.Join(err, readErr)
	}
	return r, err
}

// For is [project.Rulebook.For] with the central rules added.
func (r Rules) For(planned project.RuleSet) []project.Rule {
	return slices.Concat(r.Rulebook.For(planned), r.central)
}

// Owners is [project.Rulebook.Owners] with the central rules added.
func (r Rules) Owners() []string {
	return lists.Union(r.Rulebook.Owners(), project.Rulebook{{Rules: r.central}}.Owners())
}

// Key is [project.Rulebook.Key] with the central rules' policies added. Their owners are read at each gate, so changing
// those needs no new plan.
func (r Rules) Key() string {
	policies := slices.DeleteFunc(slices.Clone(r.central), func(rule project.Rule) bool { return !rule.IsPolicy() })
	return r.Rulebook.Key() + project.Rulebook{{Rules: policies}}.Key()
}

// HeldDeclarations returns the earlier declarations whose approval settings are still in force at the commit that
// declared env.
func HeldDeclarations(ctx context.Context, s *Client, snap *ledger.Snapshot, env project.Env, projectName string) (held []*project.Declaration, _ error) {
	if env.DeclaredAt == "" {
		return nil, nil
	}
	commits, err := Rules{client: s, snap: snap, env: env.Name, projectName: projectName}.held(ctx, env.DeclaredAt)
	if err != nil {
		return nil, err
	}
	return DeclarationsAt(ctx, s, snap, env.Name, projectName, lists.Without(commits, []string{env.DeclaredAt}))
}

// DeclarationsAt returns the valid declarations of some commits, or the ledger's copies of those that the clone lacks.
func DeclarationsAt(ctx context.Context, s *Client, snap *ledger.Snapshot, env, projectName string, commits []string) (all []*project.Declaration, _ error) {
	for _, commit := range commits {
		d, err := s.Declaration(ctx, commit)
		if err != nil && lacks(ctx, s, commit) {
			var set project.RuleSet
			set, err = Rules{client: s, snap: snap, env: env, projectName: projectName}.stored(commit)
			d = set.Declaration
		}
		if err != nil && ForUser(err) == nil {
			return nil, err
		}
		if d != nil {
			all = append(all, d)
		}
	}
	return all, nil
}

// held returns the commits whose approval settings may still be in force at commit: the newest commit with a merge
// record, and those in that record's HeldRules. Without records, it returns the last applied commit. After a force
// push, it returns the commits from before the push, until the new tip has a record.
func (r Rules) held(ctx context.Context, commit string) (fallback []string, _ error) {
	prefix, snap := project.LedgerPrefix(r.projectName), r.snap
	states, _ := ReadStates(snap, prefix, r.env) // an apply reports an invalid record
	if rewrite := states.States.Rewrite; rewrite != nil {
		if m, err := ReadMerge(snap, prefix, r.env, rewrite.Commit); err != nil || m == nil {
			return rewrite.Rules, err
		}
	}
	if m, err := ReadMerge(snap, prefix, r.env, commit); err != nil {
		return nil, err
	} else if m != nil {
		return m.HeldRules, nil
	}
	recorded, listErr := snap.List(prefix + "_merges")
	env, err := ReadDeployed(snap, prefix, r.env)
	if err := errors.Join(listErr, err); err != nil || len(recorded) == 0 && env.Applied == nil {
		return nil, err
	}
	const depth = 2000
	line, err := MainlineOf(r.client, snap, r.env, r.projectName).Walk(ctx, commit, git.Walk{Max: depth})
	for _, c := range line {
		if env.IsApplied(c.SHA) {
			fallback = []string{c.SHA}
		}
		if m, err := ReadMerge(snap, prefix, r.env, c.SHA); err != nil {
			return nil, err
		} else if m != nil {
			return slices.Concat(fallback, []string{c.SHA}, m.HeldRules), nil
		}
	}
	return fallback, err
}

// at reads a commit's RuleSet. That of an invalid declaration is empty, so the earlier ones stay in force.
func (r Rules) at(ctx context.Context, commit string) (project.RuleSet, error) {
	d, err := r.client.Declaration(ctx, commit)
	switch {
	case err != nil && lacks(ctx, r.client, commit):
		return r.stored(commit)
	case ForUser(err) != nil:
		return project.RuleSet{Commit: commit, EnvName: r.env}, nil //nolint:nilerr // see above
	case err != nil:
		return project.RuleSet{Commit: commit, EnvName: r.env}, err
	}
	set := r.declared(commit, d)
	for i, rule := range set.Rules {
		if !rule.IsPolicy() {
			continue
		}
		content, err := contentOf(ctx, r.client, rule.Check)
		if err != nil {
			return set, err
		}
		set.Rules[i].Check.Content = content
	}
	if set.ByRoot() {
		set.Members, err = r.members(ctx, commit)
	}
	return set, err
}

// declared returns the part of a commit's RuleSet that comes from its declaration.
func (r Rules) declared(commit string, d *project.Declaration) project.RuleSet {
	set := project.RuleSet{Commit: commit, EnvName: r.env}
	for _, e := range d.Envs(r.env) {
		if e.Name == r.env && d.HasEnvs() {
			set.Env = &e
		}
	}
	set.Rules, set.Declaration = d.RulesOf(r.env), d
	for i := range set.Rules {
		if owners := set.Rules[i].CodeOwners; owners != nil && r.client.Repo.Instance.Kind == engine.GitLab {
			set.Rules[i].CodeOwners = owners.OnGitLab()
		}
		if set.Rules[i].IsPolicy() {
			set.Rules[i].Check.Commit = commit
		}
	}
	return set
}

// ByRoot reports whether an owner rule or policy depends on which roots a planned commit has.
func (r Rules) ByRoot() bool { return slices.ContainsFunc(r.Rulebook, project.RuleSet.ByRoot) }

// Planned returns the policies and owner rules of a commit, with its roots, to compare with r. An empty commit means the
// one that declared r.
func (r Rules) Planned(ctx context.Context, commit string) (set project.RuleSet, err error) {
	if len(r.Rulebook) == 0 {
		return set, nil
	}
	if set = r.Rulebook[0]; commit != "" && commit != set.Commit {
		set, err = r.at(ctx, commit)
	}
	if err == nil && r.ByRoot() {
		set.Members, err = r.members(ctx, set.Commit)
	}
	return set, err
}

// knownMembers caches the locations of roots by commit and workspace project. Finding them takes a checkout, and every
// gate decision needs them.
var knownMembers, _ = lru.New[[2]string, map[string]project.Location](256)

// members returns the locations of a commit's roots and commands, or none if its project is invalid.
func (r Rules) members(ctx context.Context, commit string) (map[string]project.Location, error) {
	if found, known := knownMembers.Get([2]string{commit, r.projectName}); known {
		return found, nil
	}
	dir, err := os.MkdirTemp("", "chant-roots-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = git.RemoveWorktree(dir) }()
	checkout, err := r.client.Checkout(ctx, commit, filepath.Join(dir, "tree"))
	if _, invalid := errors.AsType[project.Problems](err); invalid || errors.Is(err, project.ErrNoDeclaration) || errors.As(err, new(*git.UnfitError)) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return r.Remember(checkout), nil
}

// Remember caches the roots of a checkout, so that Planned need not check it out again.
func (r Rules) Remember(c *Checkout) map[string]project.Location {
	p, _ := FindProject(c.Workspace, r.projectName)
	found := project.Locations(p)
	for name, at := range found { // backend settings can be secret, and the ledger stores these
		at.State = fmt.Sprintf("%x", sha256.Sum256([]byte(at.State)))
		found[name] = at
	}
	knownMembers.Add([2]string{c.Commit, r.projectName}, found)
	return found
}
