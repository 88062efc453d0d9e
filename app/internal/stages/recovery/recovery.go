// Package recovery finishes group applies that a crash interrupted.
package recovery

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// Recovery finishes the interrupted group applies of an environment. The caller must hold its lease. The resources that
// those applies created are in no root's state yet, so a new plan would create them again.
type Recovery struct {
	Session *planning.Session
	DryRun  bool
	// Others reports whether a member may be in another apply that is running. Its group is left alone. It may be nil.
	Others func(member string) bool
	// Reopen is set for a pull request environment, whose commit has to be merged again.
	Reopen func(ctx context.Context, memo Memo) (*planning.Session, error)
}

// recoverer is one recovery in progress.
type recoverer struct {
	Recovery
	*stage.Stage
	in      planning.PlanInput
	applier engine.Applier
	grouper engine.Grouper // nil in a project without roots, if Terraform is not installed
	locks   record.Groups
	locked  guards.Locked
}

// Run recovers the groups whose journals are on this machine, and returns the members that
// are still locked. Locks of the run with this token do not count.
func (r Recovery) Run(ctx context.Context, token string) (guards.Locked, error) {
	e, err := r.start(ctx)
	if err != nil {
		return nil, err
	}
	return e.recoverAll(ctx, token)
}

// DiscardUnlocked sets aside the journals of groups that an administrator unlocked.
func (r Recovery) DiscardUnlocked(ctx context.Context) error {
	e, err := r.start(ctx)
	if err == nil {
		_, err = e.journals()
	}
	return err
}

func (r Recovery) start(ctx context.Context) (*recoverer, error) {
	e := &recoverer{Recovery: r, Stage: r.Session.Stage, in: r.Session.Input(), locked: guards.Locked{}}
	driver, err := e.TerraformDriver(ctx, e.in.Client.Repo, e.in.Env.Name, e.in.Project, stage.ForApply)
	if err != nil {
		return nil, err
	}
	e.applier = driver
	e.grouper = driver
	e.locks, err = e.at().Read(ctx)
	return e, err
}

func (e *recoverer) at() guards.StateLocks {
	return guards.StateLocksOf(e.Stage, e.in.Client, e.in.Project.ProjectName, e.in.Env.Name)
}

func (e *recoverer) recoverAll(ctx context.Context, run string) (guards.Locked, error) {
	found, err := e.recoverLocal(ctx)
	if err != nil {
		return nil, err
	}
	if found { // recovery may have released locks, so read them again
		e.locks, err = e.at().Read(ctx)
		if err != nil {
			return nil, err
		}
	}
	for _, o := range e.locks.Open {
		here, err := e.storedHere(o)
		switch {
		case err != nil:
			return nil, err
		case here, run != "" && o.Run == run, e.ofOthers(o.Members):
		case o.Kept:
			e.locked.Add(o.Members, o.ID, e.storedElsewhere(o))
		default:
			e.locked.Add(o.Members, o.ID, e.lockedElsewhere(o))
		}
	}
	e.locked.Spread(membersOf(e.in.Project))
	return e.locked, nil
}

func (e *recoverer) ofOthers(members []string) bool {
	return e.Others != nil && !slices.ContainsFunc(members, func(name string) bool { return !e.Others(name) })
}

// journals returns the valid local journals. Those of unlocked groups must never be pushed, so they
// are archived, or skipped in a dry run.
func (e *recoverer) journals() ([]engine.UnendedGroup, error) {
	if e.grouper == nil {
		return nil, nil
	}
	all, err := e.grouper.Unended()
	if err != nil {
		return nil, err
	}
	var left []engine.UnendedGroup
	for _, u := range all {
		switch {
		case !e.wasUnlocked(u):
			left = append(left, u)
		case e.DryRun:
		default:
			e.Session.Progress(fmt.Sprintf("the journal %s is ignored and archived, because its group was unlocked", u.Journal))
			if err := e.grouper.Forget(u); err != nil {
				return nil, err
			}
		}
	}
	return left, nil
}

// wasUnlocked reports whether a group was unlocked. An unreadable journal is matched by file name.
func (e *recoverer) wasUnlocked(u engine.UnendedGroup) bool {
	memo, err := memoOf(u)
	if err != nil {
		return slices.ContainsFunc(e.locks.Released, func(r record.ReleasedGroup) bool { return namesJournal(r.OpenGroup, u.Journal) })
	}
	return memo.Project == e.in.Project.ProjectName && e.locks.WasReleased(memo.Plan.LockID())
}

// namesJournal reports whether a lock names this journal.
func namesJournal(o record.OpenGroup, journal string) bool {
	return filepath.Base(o.Journal) == filepath.Base(journal)
}

// unreadable blocks the members that an unreadable journal's lock lists. Without a lock they are
// unknown, which is an error.
func (e *recoverer) unreadable(journal string, why error) error {
	i := slices.IndexFunc(e.locks.Open, func(o record.OpenGroup) bool { return namesJournal(o, journal) })
	if i < 0 {
		return repository.Refusef("a group apply was interrupted, and its journal can't be read: %v. Configure the key it was written with. If that is lost, compare the members' states with the real resources, correct them, and move %s away", why, journal)
	}
	o := e.locks.Open[i]
	e.locked.Add(o.Members, o.ID, repository.Refusef("%s is neither planned nor applied in %s: its apply at commit %s was interrupted, and its journal %s can't be read: %v. Configure the key it was written with to recover it. %s",
		o, e.in.Env.Name, project.Short(o.Commit), journal, why, e.unlockAdvice("that is lost", o.ID)))
	return nil
}

// recoverLocal recovers the local journals and reports whether there were any.
func (e *recoverer) recoverLocal(ctx context.Context) (found bool, err error) {
	left, err := e.journals()
	if err != nil {
		return false, err
	}
	for _, u := range left {
		memo, why := memoOf(u)
		if why != nil {
			if err := e.unreadable(u.Journal, why); err != nil {
				return found, err
			}
			continue
		}
		if memo.Project != e.in.Project.ProjectName || e.ofOthers(memo.Plan.Members) {
			continue // it belongs to another project, or to a running apply
		}
		if e.DryRun {
			return found, repository.Refusef("the apply of %s at commit %s was interrupted. Its states must be recovered before planning, which a dry run does not do; run this without --dry-run", memo.Plan, project.Short(memo.Commit))
		}
		found = true
		e.Session.Progress(fmt.Sprintf("the apply of %s at commit %s was interrupted; recovering it first", memo.Plan, project.Short(memo.Commit))) // may wait for a surviving process
		if err := e.recoverGroup(ctx, memo); err != nil {
			if ctx.Err() != nil {
				return found, ctx.Err()
			}
			lockID := memo.Plan.LockID()
			if !e.locks.IsOpen(lockID) {
				lockID = "" // written by a version without locks
			}
			e.locked.Add(memo.Plan.Members, lockID, e.notRecovered(memo, lockID, e.Words(ctx, err), u.Journal))
		}
	}
	return found, nil
}

func (e *recoverer) reopen(ctx context.Context, memo Memo) (*planning.Session, error) {
	if e.Reopen != nil {
		return e.Reopen(ctx, memo)
	}
	return planning.SessionAt(ctx, e.Stage, memo.Commit, memo.Project, "group-"+e.NewID(), planning.PlanInput{Client: e.in.Client, Env: e.in.Env, RunDir: e.in.RunDir})
}

// recoverGroup recovers one group, in a checkout of the commit that was applied.
func (e *recoverer) recoverGroup(ctx context.Context, memo Memo) error {
	session, err := e.reopen(ctx, memo)
	if err == nil {
		session, err = session.Open(ctx, stage.ForApply)
	}
	if err != nil {
		return err
	}
	grouper, planned, done, err := session.SavedGroup(ctx, memo.Plan)
	defer done()
	if err == nil {
		err = Track(ctx, session, memo, "", &planned.Target)
	}
	if err != nil {
		return err
	}
	outcome, _, err := grouper.RecoverGroup(ctx, planned)
	for _, m := range outcome.Members {
		e.Session.Progress(fmt.Sprintf("recovered an earlier apply of %s: %s", m.Member, strings.TrimSuffix(string(m.Status)+": "+m.Error, ": ")))
	}
	return errors.Join(err, outcome.Fault)
}

// membersOf returns a project's members that have a state, including rollback steps.
func membersOf(proj project.Project) []string {
	var names []string
	for _, c := range proj.Components {
		for _, s := range c.WithRollback().Steps() {
			if s.RootOf() != "" {
				names = append(names, c.MemberOf(s))
			}
		}
	}
	return names
}

// LockOn returns an error if an interrupted apply has locked a member, or a root whose outputs it reads.
func LockOn(o guards.Locked, proj project.Project, name string, m *planning.PlannedMember) error {
	if why := o.Of(name); why != nil {
		return why
	}
	for _, c := range proj.Components {
		reads := slices.ContainsFunc(m.Reads, func(r run.InputRead) bool { return r.From == c.Name }) ||
			slices.ContainsFunc(m.Unknown, func(r project.Read) bool { return r.Component == c.Name })
		for _, s := range c.Steps() {
			if why := o.Of(c.MemberOf(s)); reads && s.RootOf() != "" && why != nil {
				return why
			}
		}
	}
	return nil
}

// storedHere reports whether the state that a lock waits for is kept on this machine. The driver then blocks the root
// by itself.
func (e *recoverer) storedHere(o record.OpenGroup) (bool, error) {
	if !o.Kept || e.applier == nil {
		return false, nil
	}
	return e.applier.Keeps(o.ID)
}
