package usecase

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// groupMemo is what the journal of a group's apply keeps for whoever has to end it
// without the apply that it was part of.
type groupMemo struct {
	// Repo and Env are where a server applied it.
	Repo   string `json:"repo,omitempty"`
	Env    string `json:"env,omitempty"`
	Member string `json:"member,omitempty"` // of the workspace
	Commit string `json:"commit"`
	// Head and Base make that commit where it is a pull request in its own environment.
	Head string     `json:"head,omitempty"`
	Base string     `json:"base,omitempty"`
	Plan *GroupPlan `json:"plan"`
}

// memoOf reads what a journal keeps.
func memoOf(u engine.UnendedGroup) (memo groupMemo, err error) {
	if err = u.Err; err == nil {
		err = json.Unmarshal(u.Memo, &memo)
	}
	if err == nil && memo.Plan == nil {
		err = errors.New("it names no group")
	}
	return memo, err
}

// Recovery finishes the interrupted group applies of an environment whose lease is held. What
// they created is in no state yet, so a new plan would create it again.
type Recovery struct {
	Session *Session
	DryRun  bool
	// Reopen is set for a pull request environment, whose commit has to be merged again.
	Reopen func(ctx context.Context, memo groupMemo) (*Session, error)
}

// groupEnds is one recovery in progress.
type groupEnds struct {
	Recovery
	*Stage
	in      PlanInput
	applier engine.Applier
	grouper engine.Grouper // nil for a driver that applies no groups
	marks   record.Groups
	waits   openGroups
}

// Run recovers the groups whose journals are on this machine, and returns the members that
// are still locked. Locks of the run with this token do not count.
func (r Recovery) Run(ctx context.Context, token string) (openGroups, error) {
	e, err := r.start(ctx)
	if err != nil {
		return nil, err
	}
	return e.end(ctx, token)
}

// DiscardUnlocked sets aside the journals of groups that an administrator unlocked.
func (r Recovery) DiscardUnlocked(ctx context.Context) error {
	e, err := r.start(ctx)
	if err == nil {
		_, err = e.left()
	}
	return err
}

func (r Recovery) start(ctx context.Context) (*groupEnds, error) {
	e := &groupEnds{Recovery: r, Stage: r.Session.Stage, in: r.Session.Input(), waits: openGroups{}}
	driver, err := e.driverOf(ctx, e.in.Site.Repo, e.in.Env.Name, e.in.Project, ForApply)
	if err != nil {
		return nil, err
	}
	e.applier = driver
	e.grouper, _ = driver.(engine.Grouper)
	e.marks, err = e.at().read(ctx)
	return e, err
}

func (e *groupEnds) at() groupsAt { return e.groupsOf(e.in.Site, e.in.Project.Member, e.in.Env.Name) }

func (e *groupEnds) end(ctx context.Context, run string) (openGroups, error) {
	found, err := e.endLeft(ctx)
	if err != nil {
		return nil, err
	}
	if found { // and with it its mark, unless that could not be taken away
		if e.marks, err = e.at().read(ctx); err != nil {
			return nil, err
		}
	}
	for _, o := range e.marks.Open {
		here, err := e.keptHere(o)
		switch {
		case err != nil:
			return nil, err
		case here, run != "" && o.Run == run:
		case o.Kept:
			e.waits.add(o.Members, o.ID, e.keptElsewhere(o))
		default:
			e.waits.add(o.Members, o.ID, e.openElsewhere(o))
		}
	}
	e.waits.spread(membersOf(e.in.Project))
	return e.waits, nil
}

// left are the journals here that still count. Those that are void by somebody's word are
// put aside, since their states must not be given to anybody any more; a dry run passes
// over them.
func (e *groupEnds) left() ([]engine.UnendedGroup, error) {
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
		case !e.isVoid(u):
			left = append(left, u)
		case e.DryRun:
		default:
			e.Session.Progress(fmt.Sprintf("the journal %s is void, since its group was unlocked; it is put aside", u.Journal))
			if err := e.grouper.Forget(u); err != nil {
				return nil, err
			}
		}
	}
	return left, nil
}

// isVoid tells that somebody released a group. Of a journal that can't be read its name
// tells which one it is of.
func (e *groupEnds) isVoid(u engine.UnendedGroup) bool {
	memo, err := memoOf(u)
	if err != nil {
		return slices.ContainsFunc(e.marks.Released, func(r record.ReleasedGroup) bool { return isOf(r.OpenGroup, u.Journal) })
	}
	return memo.Member == e.in.Project.Member && e.marks.WasReleased(memo.Plan.mark())
}

// isOf tells whether the mark of a group names a journal; no two have one name.
func isOf(o record.OpenGroup, journal string) bool {
	return filepath.Base(o.Journal) == filepath.Base(journal)
}

// unreadable has the members of a group wait whose journal can't be read, as its mark
// tells who they are. Without a mark nobody is planned: that is the error.
func (e *groupEnds) unreadable(journal string, why error) error {
	i := slices.IndexFunc(e.marks.Open, func(o record.OpenGroup) bool { return isOf(o, journal) })
	if i < 0 {
		return Refusef("an apply of a group did not end, and its journal can't be read: %v. Configure the key it was written with. If that is lost, compare the states of the group's members with what exists, mend them by hand, and move %s away", why, journal)
	}
	o := e.marks.Open[i]
	e.waits.add(o.Members, o.ID, Refusef("%s is neither planned nor applied in %s: an apply of it at commit %s did not end, and its journal %s can't be read: %v. Configure the key it was written with, and it ends by itself. %s",
		o, e.in.Env.Name, project.Short(o.Commit), journal, why, e.answerFor("that is lost", o.ID)))
	return nil
}

// endLeft ends those whose journals are here, and tells whether there were any.
func (e *groupEnds) endLeft(ctx context.Context) (found bool, err error) {
	left, err := e.left()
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
		if memo.Member != e.in.Project.Member {
			continue // another lease's
		}
		if e.DryRun {
			return found, Refusef("the apply of %s at commit %s did not end. Without --dry-run that would be ended first: its members get the states of what was applied, and are planned from those. A dry run ends nothing, so what would be deployed after it can't be told", memo.Plan, project.Short(memo.Commit))
		}
		found = true
		e.Session.Progress(fmt.Sprintf("the apply of %s at commit %s did not end; it is ended first", memo.Plan, project.Short(memo.Commit))) // which takes as long as what lives of it
		if err := e.endGroup(ctx, memo); err != nil {
			if ctx.Err() != nil {
				return found, ctx.Err()
			}
			mark := memo.Plan.mark()
			if !e.marks.IsOpen(mark) {
				mark = "" // written by a version without marks
			}
			e.waits.add(memo.Plan.Members, mark, e.notGiven(memo, mark, e.Words(ctx, err), u.Journal))
		}
	}
	return found, nil
}

// notGiven is what people are told of a group whose journal is here and can't be ended
// now. Most of what keeps it from that passes or can be mended, so it is tried again.
func (e *groupEnds) notGiven(memo groupMemo, mark, why, journal string) error {
	text := fmt.Sprintf("the apply of %s at commit %s did not end, and its members can't be given their states: %s. Its journal is %s", memo.Plan, project.Short(memo.Commit), why, journal)
	if mark == "" {
		return Refusef("%s", text)
	}
	return Refusef("%s; mend that and run it again. %s", text, e.answerFor("that can't be mended", mark))
}

func (e *groupEnds) reopen(ctx context.Context, memo groupMemo) (*Session, error) {
	if e.Reopen != nil {
		return e.Reopen(ctx, memo)
	}
	return e.SessionAt(ctx, memo.Commit, memo.Member, "group-"+e.NewID(), PlanInput{Site: e.in.Site, Env: e.in.Env, RunDir: e.in.RunDir})
}

// endGroup recovers one group, in a checkout of the commit that was applied.
func (e *groupEnds) endGroup(ctx context.Context, memo groupMemo) error {
	session, err := e.reopen(ctx, memo)
	if err == nil {
		session, err = session.Open(ctx, ForApply)
	}
	if err != nil {
		return err
	}
	grouper, planned, err := session.SavedGroup(memo.Plan)
	if err == nil {
		err = Track(ctx, session, memo, "", &planned.Target)
	}
	if err != nil {
		return err
	}
	outcome, _, err := grouper.RecoverGroup(ctx, planned)
	for _, m := range outcome.Members {
		e.Session.Progress(fmt.Sprintf("an earlier apply of %s is ended: %s", m.Member, strings.TrimSuffix(string(m.Status)+": "+m.Error, ": ")))
	}
	return errors.Join(err, outcome.Fault)
}

// membersOf are the members that a project declares and that have a state, those of
// rollbacks too.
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
