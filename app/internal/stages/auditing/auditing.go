// Package auditing traces applied commits to the approvals that covered them, and lists what each apply changed. It
// reads only the clone, including its copy of the ledger, the git branch with chant's records.
//
// A gap is anything that the audit cannot account for, such as an apply without a valid approval. A gate is a point
// where a run waits for an approval, and its op names the pull request, commit or workflow. A member is one root or
// step in a plan.
package auditing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Report is the result of an audit.
type Report struct {
	Ledger  string   `json:"ledger"` // the commit that was read
	Applies []Apply  `json:"applies"`
	Gaps    []Gap    `json:"gaps"`
	Freezes []Freeze `json:"freezes,omitempty"`
	Repairs []Repair `json:"repairs,omitempty"`

	Unfinished  []Unfinished `json:"unfinished,omitempty"`
	Deployments []Deployment `json:"deployments,omitempty"`
	Redactions  []Redaction  `json:"redactions,omitempty"`
	Rewrites    []Rewrite    `json:"rewrites,omitempty"`
}

// Apply is one applied commit.
type Apply struct {
	Env       string     `json:"env"`
	Project   string     `json:"member,omitempty"`
	Commit    string     `json:"commit"`
	Base      string     `json:"base"`
	Timestamp string     `json:"timestamp"`
	Via       string     `json:"via"`
	Approvals []Approval `json:"approvals"`
	Waivers   []Approval `json:"waivers,omitempty"`
	// Correction numbers a drift correction of the commit, from 1.
	Correction int `json:"correction,omitempty"`
	// Partial reports that other members did not finish. Members are those that applied or had no changes.
	Partial bool     `json:"partial,omitempty"`
	Members []string `json:"members,omitempty"`
	// Changed is nil if the ledger does not say.
	Changed changelog.Roots `json:"changed,omitzero"`
	// Central are the central rules that the apply recorded.
	Central []project.CentralRule `json:"central,omitempty"`
}

// Approval is one that was valid at the time of an apply.
type Approval struct {
	Op       string        `json:"op"`
	Gate     string        `json:"gate"`
	Digest   digest.Digest `json:"digest"`
	Approver string        `json:"approver"`
	// Key is the fingerprint of the key that validly signed it. Listed reports that the key is also known to be the
	// approver's.
	Key    string `json:"key,omitempty"`
	Listed bool   `json:"listed,omitempty"`
	// Rule names the owner rule or policy that asked for this user. Waived is what they waived, if this is a waiver.
	Rule   string `json:"rule,omitempty"`
	Waived string `json:"waived,omitempty"`
	// Hotfix is the reason for an approval ahead of the earlier environments.
	Hotfix string `json:"hotfix,omitempty"`
	// Assumed reports that a team or an administrator was required, which the audit cannot check without the forge.
	Assumed bool `json:"assumed,omitempty"`
}

// Gap is something that the audit could not account for.
type Gap struct {
	Env     string `json:"env"`
	Project string `json:"member,omitempty"`
	Commit  string `json:"commit"`
	Code    string `json:"code"`
	Message string `json:"message"`
}

// The codes of gaps, besides the reason codes of gates.
const (
	codeUnreadable = "unreadable-record"
	codeMissing    = "missing-record"
	codeOffBranch  = "not-on-branch"
	codeUncovered  = "uncovered"
	codeUngated    = "ungated"
)

var errNoLedger = repository.Refusef("this clone has no %s branch; fetch it with: git fetch origin '+refs/heads/*:refs/remotes/origin/*'", ledger.Branch)

type auditor struct {
	client  *repository.Client
	snap    *ledger.Snapshot
	current *project.Declaration
	report  Report

	redacted redacted
}

// Run audits every apply on the clone's copy of the ledger. current gives the environments' branches.
func Run(ctx context.Context, client *repository.Client, current *project.Declaration) (Report, error) {
	a, err := eachEnvironment(ctx, client, current, func(e *environment) error {
		if err := e.readRuns(); err != nil {
			return err
		}
		// checkUnfinished comes after the applies and repairs, because it reports the changes that they do not account for.
		return errors.Join(e.audit(ctx), e.listFreezes(ctx), e.checkRepairs(ctx), e.checkUnfinished(ctx), e.checkDeployments(ctx))
	})
	if err != nil {
		return Report{}, err
	}
	err = errors.Join(a.checkDeletions(ctx), a.checkGreen(ctx))
	return a.report, err
}

// eachEnvironment visits the environments that have records on the clone's copy of the ledger.
func eachEnvironment(ctx context.Context, client *repository.Client, current *project.Declaration, visit func(*environment) error) (*auditor, error) {
	snap, err := client.Ledger.Offline(ctx)
	if err != nil {
		return nil, err
	}
	if snap.Tip() == "" {
		return nil, errNoLedger
	}
	a := &auditor{client: client, snap: snap, current: current, report: Report{Ledger: snap.Tip(), Applies: []Apply{}, Gaps: []Gap{}}}
	if err := a.readRedactions(ctx); err != nil {
		return nil, err
	}
	return a, a.eachProject(visit)
}

func (a *auditor) eachProject(visit func(*environment) error) error {
	projectNames, err := a.snap.List("_members")
	if err != nil {
		return err
	}
	for _, dir := range append([]string{""}, projectNames...) {
		if err := a.project(strings.TrimSuffix(dir, "/"), visit); err != nil {
			return err
		}
	}
	return nil
}

func (a *auditor) environment(name, projectName string) *environment {
	return &environment{auditor: a, name: name, projectName: projectName, prefix: project.LedgerPrefix(projectName), gates: map[string]gateFile{}, ahead: map[string]string{}}
}

// checkDeletions reports the files that were removed from the ledger, which chant never does. A removed
// gate file shows as a missing approval instead, because comparing that flat directory is slow.
func (a *auditor) checkDeletions(ctx context.Context) error {
	deleted, err := a.client.Clone.Deleted(ctx, a.snap.Tip(), "_gates")
	for _, file := range deleted {
		if _, restored, err := a.snap.Read(file); err != nil || !restored {
			a.report.Gaps = append(a.report.Gaps, Gap{Code: codeMissing, Message: file + " was deleted from the ledger"})
		}
	}
	return err
}

func (a *auditor) project(projectName string, visit func(*environment) error) error {
	prefix := project.LedgerPrefix(projectName)
	dirs, dirsErr := a.snap.List(prefix + "_applies")
	files, filesErr := a.snap.List(prefix + "_green-applies")
	parts, partsErr := a.snap.List(prefix + "_partial-applies")
	holds, holdsErr := a.snap.List(prefix + "_holds")
	runs, runsErr := a.snap.List(prefix + "_changes")
	deployments, deploymentsErr := a.snap.List(prefix + "_deployments")
	if err := errors.Join(deploymentsErr, runsErr, dirsErr, filesErr, partsErr, holdsErr); err != nil {
		return err
	}
	var envs []string
	for _, dir := range slices.Concat(dirs, parts, runs, deployments) {
		envs = append(envs, strings.TrimSuffix(dir, "/"))
	}
	for _, file := range slices.Concat(files, holds) {
		if env := strings.TrimSuffix(file, ".json"); !strings.HasSuffix(env, ".attempt") && !strings.HasSuffix(env, ".base") {
			envs = append(envs, env)
		}
	}
	slices.Sort(envs)
	for _, env := range slices.Compact(envs) {
		if name, err := url.PathUnescape(env); err == nil {
			env = name
		}
		if err := visit(a.environment(env, projectName)); err != nil {
			return fmt.Errorf("auditing %s: %w", env, err)
		}
	}
	return nil
}

// environment audits one environment of one project.
type environment struct {
	*auditor

	name, projectName, prefix string
	line                      []git.Commit   // of its branch, newest first
	index                     map[string]int // into line
	// ahead has the members that a partial apply has brought past the last complete one.
	ahead map[string]string
	gates map[string]gateFile

	runs   []*loggedRun            // oldest first
	runsAt map[string][]*loggedRun // by commit
	// traced are the apply records that are on the branch, oldest first.
	traced   []record.Apply
	rewrites rewrites
	// only has the commits whose records are listed. If it is nil, all are.
	only map[string]bool
}

func (e *environment) gap(commit, code, message string) {
	e.report.Gaps = append(e.report.Gaps, Gap{Env: e.name, Project: e.projectName, Commit: commit, Code: code, Message: message})
}

func (e *environment) audit(ctx context.Context) error {
	applies, err := e.readApplies()
	if err != nil {
		return err
	}
	branch, err := e.readBranch(ctx)
	if err != nil {
		return err
	}
	previous := ""
	if first, err := repository.ReadBase(e.snap, e.prefix, e.name); err != nil {
		e.gap("", codeUnreadable, err.Error())
	} else if first != nil {
		previous = first.Commit
	}
	parts, err := e.readParts()
	if err != nil {
		return err
	}
	rewrites, err := e.listRewrites()
	if err != nil {
		return err
	}
	e.rewrites = rewrites
	e.checkAhead(parts)
	applies = slices.Concat(slices.DeleteFunc(parts, func(r record.Apply) bool { return len(r.Members) == 0 }), applies)
	slices.SortStableFunc(applies, func(x, y record.Apply) int { return cmp.Compare(e.index[y.Commit], e.index[x.Commit]) })
	for _, r := range applies {
		at, known := e.index[r.Commit]
		if base := e.index[r.Base]; !known || base <= at {
			if rewrites.lose(r) {
				continue
			}
			e.gap(r.Commit, codeOffBranch, "the commit or its base is not in the history of "+branch+"; fetch that branch, or check whether it was rewritten")
			continue
		}
		if isPart(r) {
			if err := e.trace(ctx, r); err != nil {
				return err
			}
			e.advance(r)
			continue
		}
		if before, ok := e.index[previous]; ok && before > e.index[r.Base] && !rewrites.startAt(r.Base) {
			e.gap(r.Commit, codeMissing, fmt.Sprintf("no apply is recorded for the commits from %s to its base %s", project.Short(previous), project.Short(r.Base)))
		}
		previous = r.Commit
		corrections, err := repository.ReadCorrections(e.snap, e.prefix, e.name, r.Commit)
		if err != nil {
			e.gap(r.Commit, codeUnreadable, "a drift correction: "+err.Error())
		}
		for i, applied := range append([]record.Apply{r}, corrections...) {
			if i > 0 && (applied.Correction != i || applied.Commit != r.Commit || applied.Base != r.Commit || applied.Via != record.ViaGate && applied.Via != record.ViaNothing) {
				e.gap(r.Commit, codeUnreadable, fmt.Sprintf("the record of drift correction %d was edited", i))
			} else if err := e.trace(ctx, applied); err != nil {
				return err
			}
		}
		clear(e.ahead)
	}
	return nil
}

// listShards returns the paths of all records of the same kind and environment as one. They are spread over sibling
// directories.
func (e *environment) listShards(one string) (paths []string, err error) {
	root := repository.ShardsOf(one) + "/"
	if e.only != nil {
		return e.listOnly(root)
	}
	dirs, err := e.snap.List(root)
	if err != nil {
		return nil, err
	}
	for _, dir := range dirs {
		files, err := e.snap.List(root + dir)
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			paths = append(paths, root+dir+file)
		}
	}
	return paths, nil
}

func (e *environment) listOnly(root string) (paths []string, _ error) {
	for _, commit := range slices.Sorted(maps.Keys(e.only)) {
		dir := root + commit[:min(2, len(commit))] + "/"
		files, err := e.snap.ListFrom(dir, commit)
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			if commitOfFile(file) == commit {
				paths = append(paths, dir+file)
			}
		}
	}
	return paths, nil
}

// readParts returns the records of the partial applies. Those of one commit are oldest first.
func (e *environment) readParts() ([]record.Apply, error) {
	paths, err := e.listShards(record.PartPath(e.prefix, e.name, "00", 1))
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(paths, func(a, b string) int { return len(a) - len(b) }) // so that 10 comes after 9
	return e.readRecords(paths)
}

// readApplies returns the environment's apply records. The newest one is stored twice.
func (e *environment) readApplies() ([]record.Apply, error) {
	paths, err := e.listShards(record.AppliesPath(e.prefix, e.name, "00"))
	if err != nil {
		return nil, err
	}
	return e.readRecords(append([]string{record.GreenApplyPath(e.prefix, e.name)}, paths...))
}

func (e *environment) readRecords(paths []string) (applies []record.Apply, err error) {
	seen := map[string]bool{}
	for _, file := range paths {
		data, found, err := e.snap.Read(file)
		if err != nil {
			return nil, err
		}
		r, err := record.ParseApply(data)
		if err == nil {
			r.Ahead = nil // clear the fields in which the two copies may differ
			r.Void = false
			data = r.JSON()
		}
		switch {
		case !found || seen[string(data)]:
		case err != nil:
			e.gap("", codeUnreadable, file+": "+err.Error())
		default:
			seen[string(data)], applies = true, append(applies, r)
		}
	}
	return applies, nil
}

// readBranch loads the history of the environment's branch, and returns the branch's name.
func (e *environment) readBranch(ctx context.Context) (string, error) {
	branches := []string{"HEAD", "main", "master"}
	for _, env := range e.current.Envs(e.name) {
		if env.Name == e.name && env.Branch != "" {
			branches = []string{env.Branch}
		}
	}
	for _, branch := range branches {
		line, err := repository.MainlineOf(e.client, e.snap, e.name, project.ProjectOfPrefix(e.prefix)).Of(ctx, branch)
		if errors.Is(err, git.ErrUnknownRevision) {
			continue
		}
		e.line, e.index = line, make(map[string]int, len(line))
		for i, c := range line {
			e.index[c.SHA] = i
		}
		return branch, err
	}
	return branches[0], nil
}
