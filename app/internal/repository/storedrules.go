package repository

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// storedRules is the ledger's copy of a commit's approval settings, so that they stay in force even if a force push
// removes the commit.
type storedRules struct {
	Version int `json:"version"`
	// Files are the declaration and the files that it names, as plain text so that they can be redacted.
	Files map[string]string `json:"files"`
	// Policies has the hashes of each policy's files, by the policy's name.
	Policies map[string]string     `json:"policies,omitempty"`
	Members  map[string]storedRoot `json:"members,omitempty"`
}

type storedRoot struct {
	Dir   string `json:"dir"`
	State string `json:"state,omitempty"`
	Roots string `json:"roots,omitempty"`
}

// rulesInForce names the storedRules that are in force after an environment's newest recorded merge.
type rulesInForce struct {
	Version int      `json:"version"`
	Commits []string `json:"commits"`
}

func storedRulesPath(prefix, env, commit string) string {
	return prefix + "_rules/" + strings.TrimPrefix(record.MergePath("", env, commit), "_merges/")
}

func rulesInForcePath(prefix, env string) string {
	return path.Join(path.Dir(path.Dir(storedRulesPath(prefix, env, "00"))), "in-force.json")
}

func parseStoredRules(data []byte) (s storedRules, err error) {
	err = json.Unmarshal(data, &s)
	return s, errors.Join(err, knownVersion(s.Version))
}

func parseRulesInForce(data []byte) (f rulesInForce, err error) {
	if err = json.Unmarshal(data, &f); err == nil && slices.ContainsFunc(f.Commits, func(c string) bool { return !git.IsCommitID(c) }) {
		err = errors.New("commits: want full commit IDs")
	}
	return f, errors.Join(err, knownVersion(f.Version))
}

func knownVersion(v int) error {
	if v != record.Version {
		return fmt.Errorf("version: %d is not %d; update chant", v, record.Version)
	}
	return nil
}

// RulesInForce returns the commits whose stored approval settings were in force after the newest recorded merge. An old
// ledger may list none.
func RulesInForce(snap *ledger.Snapshot, prefix, env string) ([]string, error) {
	file := rulesInForcePath(prefix, env)
	f, err := read(snap, file, parseRulesInForce)
	if err != nil {
		return nil, fmt.Errorf("reading %s on the ledger: %w", file, err)
	}
	if f == nil {
		return nil, nil
	}
	return f.Commits, nil
}

// Store returns the ledger files that copy the approval settings of a branch's tip, and the earlier ones that are still
// in force. It returns none if the ledger already has them.
func (r Rules) Store(ctx context.Context, tip project.RuleSet, held []string) (files []ledger.File, _ error) {
	prefix := project.LedgerPrefix(r.projectName)
	before, err := RulesInForce(r.snap, prefix, r.env)
	if err != nil {
		return nil, err
	}
	var commits []string
	for _, set := range append([]project.RuleSet{tip}, r.Rulebook...) {
		if set.Commit != tip.Commit && !slices.Contains(held, set.Commit) || slices.Contains(commits, set.Commit) {
			continue
		}
		commit, file, err := r.copyOnce(ctx, set, before, set.Commit == tip.Commit)
		if err != nil {
			return nil, err
		}
		commits = lists.Union(commits, commit)
		files = append(files, file...)
	}
	if slices.Equal(commits, before) {
		return files, nil
	}
	data, err := json.MarshalIndent(rulesInForce{Version: record.Version, Commits: commits}, "", "  ")
	return append(files, ledger.File{Path: rulesInForcePath(prefix, r.env), Content: append(data, '\n')}), err
}

// copyOnce returns the commit under which the ledger stores set, and the file to write if it is not stored yet. With
// reuse, it may return one of the commits in stored that has an equal set. A set without a declaration is not stored.
func (r Rules) copyOnce(ctx context.Context, set project.RuleSet, stored []string, reuse bool) (commit []string, file []ledger.File, _ error) {
	prefix := project.LedgerPrefix(r.projectName)
	own := storedRulesPath(prefix, r.env, set.Commit)
	if _, found, err := r.snap.Read(own); err != nil || found || lacks(ctx, r.client, set.Commit) {
		return []string{set.Commit}, nil, err
	}
	if set.Declaration == nil {
		return nil, nil, nil
	}
	data, err := r.encode(ctx, set)
	if err != nil {
		return nil, nil, err
	}
	for _, other := range stored {
		if theirs, _, err := r.snap.Read(storedRulesPath(prefix, r.env, other)); err != nil || reuse && slices.Equal(theirs, data) {
			return []string{other}, nil, err
		}
	}
	// If the forge refuses the copy, as push protection may, the merge is recorded without it.
	return []string{set.Commit}, []ledger.File{{Path: own, Content: data, Instead: &ledger.File{Path: own, Content: []byte("{}\n")}}}, nil
}

func (r Rules) encode(ctx context.Context, set project.RuleSet) ([]byte, error) {
	s := storedRules{Version: record.Version, Files: map[string]string{}, Policies: map[string]string{}, Members: map[string]storedRoot{}}
	if _, err := loadDeclaration(ctx, r.client, set.Commit, func(name string, data []byte) { s.Files[name] = string(data) }); err != nil {
		return nil, err
	}
	for _, rule := range set.Rules {
		if rule.IsPolicy() {
			s.Policies[rule.Name] = rule.Check.Content
		}
	}
	for name, at := range set.Members {
		s.Members[name] = storedRoot(at)
	}
	data, err := json.MarshalIndent(s, "", "  ")
	return append(data, '\n'), err
}

// lacks reports whether a clone with the branch's whole history lacks a commit.
func lacks(ctx context.Context, s *Client, commit string) bool {
	_, err := s.Clone.Resolve(ctx, commit)
	return errors.Is(err, git.ErrUnknownRevision) && !s.Clone.Shallow()
}

// stored returns the RuleSet of a commit that the clone lacks. Without a valid copy, it has one owner rule that nobody
// can meet, so that only an administrator's waiver ends it.
func (r Rules) stored(commit string) (project.RuleSet, error) {
	data, _, err := r.snap.Read(storedRulesPath(project.LedgerPrefix(r.projectName), r.env, commit))
	if err != nil {
		return project.RuleSet{}, err
	}
	s, parseErr := parseStoredRules(data)
	d, loadErr := declare.LoadDeclaration(func(name string) ([]byte, bool, error) {
		text, found := s.Files[name]
		return []byte(text), found, nil
	})
	if parseErr != nil || loadErr != nil {
		lost := project.Rule{Name: project.LostRulesName, Approvers: []string{project.Nobody}, MinApprovals: 1}
		return project.RuleSet{Commit: commit, EnvName: r.env, Rules: []project.Rule{lost}}, nil //nolint:nilerr // see above
	}
	d.DefaultBranch = r.client.DefaultBranch
	d.Commit = commit
	set := r.declared(commit, d)
	for i, rule := range set.Rules {
		set.Rules[i].Check.Content = s.Policies[rule.Name]
	}
	set.Members = make(map[string]project.Location, len(s.Members))
	for _, name := range slices.Sorted(maps.Keys(s.Members)) {
		set.Members[name] = project.Location(s.Members[name])
	}
	return set, nil
}
