package auditing

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/credit"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Filter selects changes. An empty field selects all, except Project, where "" is the one in the top directory.
type Filter struct {
	Env, Project, Root string
	// Address also selects the instances of a resource, and the contents of a module.
	Address      string
	EveryProject bool
}

// History has the changes that applies made, newest first, and says what it may lack.
type History struct {
	Changes  []Change `json:"changes"`
	Warnings []string `json:"warnings,omitempty"`
}

// Change is what one apply did to one resource.
type Change struct {
	record.ResourceChange

	Env       string `json:"env"`
	Project   string `json:"member,omitempty"`
	Root      string `json:"root"`
	Commit    string `json:"commit"`
	Timestamp string `json:"timestamp"`
	Cause     string `json:"cause,omitempty"`
	// Remark puts From, Deposed, Cause and Result into words.
	Remark string `json:"-"`
}

// Changes lists applied changes as the ledger records them. Run verifies their approvals.
func Changes(ctx context.Context, client *repository.Client, current *project.Declaration, f Filter) (History, error) {
	h := History{Changes: []Change{}}
	a, err := eachEnvironment(ctx, client, current, func(e *environment) error {
		if cmp.Or(f.Env, e.name) != e.name || !f.EveryProject && f.Project != e.projectName {
			return nil
		}
		runs, err := e.readAllChanges(ctx)
		if err != nil {
			return err
		}
		merges, err := e.readMerges()
		creditApprovers(runs, merges)
		h.Changes = append(h.Changes, f.selectFrom(e.projectName, lineage.NamesOf(merges), runs)...)
		return err
	})
	if errors.Is(err, errNoLedger) {
		return h, nil
	} else if err != nil {
		return h, err
	}
	h.Warnings = a.warnings()
	slices.SortStableFunc(h.Changes, func(x, y Change) int { return cmp.Compare(y.Timestamp, x.Timestamp) })
	return h, nil
}

func (a *auditor) warnings() (all []string) {
	for _, g := range a.report.Gaps {
		all = append(all, strings.TrimPrefix(g.Project+"/"+g.Env, "/")+": "+g.Message)
	}
	return all
}

// readAllChanges returns the changes of every apply and deployment, oldest first.
func (e *environment) readAllChanges(ctx context.Context) ([]record.Changes, error) {
	runs, err := e.readChanges()
	if err != nil {
		return nil, err
	}
	older, err := e.inferChanges(ctx, runs)
	if err != nil {
		return nil, err
	}
	deployments, err := e.readDeployments()
	runs = slices.Concat(older, runs)
	for _, d := range deployments {
		runs = append(runs, d.Changes())
	}
	slices.SortStableFunc(runs, func(x, y record.Changes) int { return cmp.Compare(x.Timestamp, y.Timestamp) })
	return runs, err
}

func (e *environment) readChanges() (runs []record.Changes, _ error) {
	paths, err := e.listShards(record.ChangesPath(e.prefix, e.name, "00", ""))
	for _, file := range paths {
		data, _, err := e.snap.Read(file)
		if err != nil {
			return nil, err
		}
		if run, err := record.ParseChanges(data); err != nil {
			e.gap("", codeUnreadable, file+": "+err.Error())
		} else {
			runs = append(runs, run)
		}
	}
	return runs, err
}

// creditApprovers leaves each change only the approvers whom its merges credit. Earlier releases recorded others too.
func creditApprovers(runs []record.Changes, merges []record.Merge) {
	byPull := credit.ByPull(merges)
	for _, run := range runs {
		if run.Cause != "" && run.Cause != record.ForRelease { // it is from no merge
			continue
		}
		for _, root := range run.Roots {
			for i, c := range root.Resources {
				root.Resources[i].Approvers = credit.ApproversOf(byPull, root, c)
			}
		}
	}
}

func (e *environment) readMerges() (merges []record.Merge, _ error) {
	paths, err := e.listShards(record.MergePath(e.prefix, e.name, "00"))
	for _, file := range paths {
		data, _, err := e.snap.Read(file)
		if err != nil {
			return nil, err
		}
		if m, err := record.ParseMerge(data); err == nil { // the audit reports an invalid one
			merges = append(merges, m)
		}
	}
	return merges, err
}

// selectFrom returns the changes of an environment's runs, newest first. It follows each rename to the root's former name.
func (f Filter) selectFrom(projectName string, names lineage.Names, runs []record.Changes) []Change {
	settle(runs)
	var all []Change
	for _, run := range runs {
		for _, root := range run.Roots {
			if f.Root == "" || names.In(run, f.Root) == root.Root {
				all = append(all, startedChanges(projectName, root.Root, run, root.Resources)...)
			}
		}
	}
	return f.following(newestFirst(all))
}

// following returns the changes at the filter's address, and follows each move to the former one. They are newest first.
func (f Filter) following(changes []Change) (selected []Change) {
	type key struct{ root, name string }
	former := map[key]bool{}
	for _, c := range changes {
		if root := cmp.Or(f.Root, c.Root); f.selects(c.Address) || f.selects(c.From) || former[key{root, c.Address}] {
			former[key{root, c.From}] = true
			selected = append(selected, c)
		}
	}
	return selected
}

func (f Filter) selects(address string) bool {
	rest, found := strings.CutPrefix(address, f.Address)
	return f.Address == "" || found && (rest == "" || rest[0] == '.' || rest[0] == '[')
}

// settle sets the result of every change in some runs, which are oldest first.
func settle(runs []record.Changes) {
	type key struct{ root, commit string }
	retries := map[key]*record.RootChanges{}
	for _, run := range slices.Backward(runs) {
		for _, root := range slices.Backward(run.Roots) {
			var retry *record.RootChanges
			if at := (key{root.Root, run.Commit}); run.Cause == "" {
				retry = retries[at]
				retries[at] = &root
			}
			for i, r := range root.Resources {
				root.Resources[i].Result = resultOf(r, root, retry)
			}
		}
	}
}

// resultOf returns the result of a change. A failed or unknown one counts as applied if a retry of the same commit no
// longer planned it.
func resultOf(r record.ResourceChange, root record.RootChanges, retry *record.RootChanges) record.Result {
	result := root.ResultOf(r)
	if !result.MayHaveApplied() || retry == nil || retry.Outcome == record.OutcomeUnknown ||
		slices.ContainsFunc(retry.Resources, func(again record.ResourceChange) bool { return again.Address == r.Address }) {
		return result
	}
	return record.Result{Outcome: record.OutcomeApplied}
}

func (c Change) remark() string {
	var parts []string
	if c.From != "" {
		parts = append(parts, "moved from "+c.From)
	}
	if c.Deposed != "" {
		parts = append(parts, "the deposed object "+c.Deposed)
	}
	if c.Cause != "" {
		parts = append(parts, c.Cause)
	}
	if c.Outcome != record.OutcomeApplied {
		parts = append(parts, c.Describe())
	}
	return strings.Join(parts, "; ")
}
