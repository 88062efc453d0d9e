//go:build e2e || soak

package histories

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/forges/forgetest"
)

const (
	applyStatus = "chant/apply"
	planStatus  = "chant/plan"
)

const crowded rule = "more than one note or two statuses"

var wantsApproval = regexp.MustCompile(`waits for (\d+ )?approval|denied by policy|only an inherited|waits for a (new plan|running apply)`)

// progress judges what an idle server shows.
func (w *serverWorld) progress() *fault {
	for _, p := range w.pulls {
		var f *fault
		switch {
		case slices.ContainsFunc(w.sights(p, "chant/"), func(s sight) bool { return s.says(string(unexplained)) }):
			f = &fault{unexplained, "it says so"}
		case w.isCrowded(p):
			f = &fault{crowded, "the declaration asks for a combined note"}
		case p.merged:
			f = w.mergedProgress(p)
		case p.State() == "open" && !p.elsewhere:
			f = w.openProgress(p)
		}
		if f = cmp.Or(f, w.judgeAsks(p)); f != nil {
			return &fault{f.rule, p.name + ": " + f.detail}
		}
	}
	return nil
}

func (w *serverWorld) isCrowded(p *serverPull) bool {
	switches := slices.ContainsFunc(w.history.moves, func(m move) bool { return m.act == switchesNotes })
	named := slices.ContainsFunc(slices.Concat(w.statuses(p.Head(), "chant/"), w.statuses(p.MergeCommit(), "chant/")), func(s forgetest.Status) bool {
		return s.Context != planStatus && s.Context != applyStatus
	})
	notes := slices.DeleteFunc(w.repo.Comments(p.Number), func(c forgetest.Comment) bool { return !strings.HasPrefix(c.Body, "<!-- chant-pr:") })
	return !switches && !w.history.has(separately) && (named || len(notes) > 1)
}

// sights returns the notes of a pull request, and the descriptions of some of its statuses.
func (w *serverWorld) sights(p *serverPull, prefix string) []sight {
	all := w.notes(p)
	for _, s := range w.statuses(p.Head(), prefix) {
		all = append(all, sight(s.Description))
	}
	return all
}

func (w *serverWorld) isBranchGone() bool { return w.judge.tip().envs["prod-app"].Branch != w.branch }

func (w *serverWorld) openProgress(p *serverPull) *fault {
	plan := w.repo.Status(p.Head(), planStatus)
	told := slices.ContainsFunc(w.sights(p, planStatus), func(s sight) bool { return s.advice().propose == fixesBranch })
	switch {
	case plan.State == "":
		return &fault{silent, "it has no " + planStatus}
	case !w.isBranchGone() && plan.State == "failure":
		denied := slices.ContainsFunc(w.notes(p), func(s sight) bool { return len(s.waiveLines()) > 0 || s.advice().propose == reverts })
		return faultIf(!denied && !strings.Contains(plan.Description, "does not merge"), failed, plan.Description)
	case !w.isBranchGone():
		// blockMerge holds the status while a note asks for an approval.
		asks := wantsApproval.MatchString(plan.Description) && slices.ContainsFunc(w.notes(p), func(s sight) bool { return s.line() != "" })
		return faultIf(plan.State == "pending" && !asks, silent, plan.Description)
	case strings.Contains(w.files(p.name)[workspaceFile], `"main"`):
		return faultIf(!told && w.isMergeable(p), silent, "it does not say that the declared branch is gone")
	}
	return faultIf(plan.State != "success" && w.isMergeable(p), unmergeable, plan.Description)
}

func faultIf(broken bool, r rule, detail string) *fault {
	if broken {
		return &fault{r, detail}
	}
	return nil
}

func (w *serverWorld) mergedProgress(p *serverPull) *fault {
	for _, s := range w.statuses(p.Head(), planStatus) {
		if s.State == "pending" {
			return &fault{untrue, fmt.Sprintf("it is merged, and %s says %q", s.Context, s.Description)}
		}
	}
	waiting := w.judge.waiting(p.request)
	if w.isSwitchUnapproved() { // the old rule still holds for the merges before it
		waiting = slices.DeleteFunc(waiting, func(i input) bool { return !w.judge.since(p.request)[0].envs[i.root()].ApplyOnMerge })
	}
	for _, i := range waiting {
		if note, env := w.reading(p), w.envOf(i.root()); note.state(env) == "success" {
			return &fault{falseStatus, fmt.Sprintf("%s has not applied, and the note says %q", i, note.states[env])}
		}
		for _, s := range slices.Concat(w.statuses(p.Head(), applyStatus), w.statuses(p.MergeCommit(), applyStatus)) {
			if s.State == "success" && (s.Context == applyStatus || s.Context == applyStatus+"@"+w.judge.tip().envs[i.root()].Name) {
				return &fault{falseStatus, fmt.Sprintf("%s has not applied, and %s says %q", i, s.Context, s.Description)}
			}
		}
	}
	if w.isFinished(p) {
		return nil
	}
	_, next := w.nextStep(p)
	var status []string
	for _, s := range w.statuses(p.Head(), applyStatus) {
		status = append(status, s.Description)
	}
	switch number, _ := strconv.Atoi(next.behind); {
	case next == advice{}:
		return &fault{noNextStep, fmt.Sprintf("%s says %q", applyStatus, status)}
	case next.commit != "" && w.judge.isPastChecks(p.request):
		return &fault{untrue, fmt.Sprintf("it is green, and %s says %q", applyStatus, status)}
	case next.revert != "" && w.judge.green[w.judge.tip().commit]:
		return &fault{untrue, fmt.Sprintf("the tip is green, and %s says %q", applyStatus, status)}
	case next.thaw && !slices.Contains(slices.Collect(maps.Values(w.judge.frozen)), true):
		return &fault{untrue, fmt.Sprintf("nothing is frozen, and %s says %q", applyStatus, status)}
	case next.propose == edits && !w.judge.isReset() && !w.judge.failedLate[w.judge.tip().commit]:
		return &fault{untrue, fmt.Sprintf("the branch has a new commit, and %s says %q", applyStatus, status)}
	case next.propose == fixesBranch && !w.isBranchGone():
		return &fault{untrue, "the declared branch exists"}
	case next.earlier != "" && w.isFinishedIn(next.earlier):
		return &fault{untrue, "it waits for " + next.earlier + ", which has finished every merge"}
	case number > 0 && w.isFinished(w.pulls[number-1]):
		return &fault{untrue, fmt.Sprintf("it waits for #%d, which is finished", number)}
	}
	return nil
}

func (w *serverWorld) isFinishedIn(env string) bool {
	return !slices.ContainsFunc(w.pulls, func(p *serverPull) bool {
		state, _ := w.stateIn(p, env)
		return p.merged && state != "success"
	})
}

func (w *serverWorld) isSwitchUnapproved() bool {
	return slices.ContainsFunc(w.pulls, func(p *serverPull) bool {
		_, next := w.nextStep(p)
		return p.merged && next.propose == touchesRules
	})
}

// isFinished reports whether the statuses of a merged pull request say so. One that a reset dropped may end as failed.
func (w *serverWorld) isFinished(p *serverPull) bool {
	all := w.statuses(p.Head(), applyStatus)
	return len(all) > 0 && !slices.ContainsFunc(all, func(s forgetest.Status) bool {
		return s.State == "pending" || s.State != "success" && !p.dropped
	})
}

// nextStep returns what a pull request's note or status tells the user to do. It prefers a step on this pull request to
// a pointer to another. Until an apply has run, the note still has the plan, so only the status counts.
func (w *serverWorld) nextStep(p *serverPull) (source sight, next advice) {
	for _, s := range w.sights(p, applyStatus) {
		if a := s.advice(); a != (advice{}) && !s.says("### chant plan") && (next == advice{} || next.isElsewhere()) {
			source = s
			next = a
		}
	}
	if next.page != "" { // the approver sees only that page, so it must have the approve command
		source = plainText(w.server.get(next.page))
		next = advice{comment: source.line()}
	}
	return source, next
}

// follow does what the notes say until every merge is finished. Each step must end the wait that it was given for.
func (w *serverWorld) follow() *fault {
	if !w.isInformed() {
		if f := w.catchUp(); f != nil {
			return f
		}
	}
	if f := w.staysAsItIs(); f != nil {
		return f
	}
	w.do(move{act: endsOutage})
	var taken []advice
	for {
		if f := w.settle(); f != nil {
			return f
		}
		unfinished := slices.DeleteFunc(slices.Clone(w.pulls), func(p *serverPull) bool { return !p.merged || w.isFinished(p) })
		if len(unfinished) == 0 {
			return nil
		}
		i := slices.IndexFunc(unfinished, func(p *serverPull) bool {
			_, next := w.nextStep(p)
			return !next.isElsewhere() && !slices.Contains(taken, next.on(p.Number))
		})
		if i < 0 || len(taken) > 2*len(w.history.moves) {
			return &fault{deadEnd, fmt.Sprintf("%s is not finished after %+v", unfinished[0].name, taken)}
		}
		source, next := w.nextStep(unfinished[i])
		taken = append(taken, next.on(unfinished[i].Number))
		if f := w.take(unfinished[i], source, next); f != nil {
			return f
		}
	}
}

func (w *serverWorld) take(p *serverPull, source sight, next advice) *fault {
	w.pause()
	w.judge.offered = nil
	switch {
	case next.thaw:
		for _, root := range slices.Sorted(maps.Keys(w.judge.frozen)) {
			w.freeze(p, root, false)
		}
	case next.comment != "":
		w.waive(outsider, p, source)
		w.comment(outsider, p, source, next.comment)
		if w.history.has(withQuorum) && next.comment == source.line() {
			w.comment(admin, p, source, next.comment)
		} else if w.history.has(withCentralQuorum) && next.comment == source.line() && source.env() != "dev" && source.env() != "test" {
			w.comment(secondOutsider, p, source, next.comment)
		}
	case next.commit != "", next.revert != "":
		commit := cmp.Or(next.commit, next.revert)
		fmt.Fprintln(&w.log, "the checks of", commit, "pass")
		w.runChecks(forgetest.Must(w.git(admin, "rev-parse", commit)), move{})
	default:
		name := fmt.Sprint("asked-", len(w.pulls)+1)
		proposal := move{who: authors[0], act: next.propose, pull: name}
		proposal.resources = map[act][]string{edits: {"prod-db/disk"}, reverts: {deniedResource}}[next.propose]
		moves := []move{proposal, {who: outsider, act: approves, pull: name}}
		if w.history.has(withCentralQuorum) {
			moves = append(moves, move{who: secondOutsider, act: approves, pull: name})
		}
		for _, m := range append(moves, move{who: authors[0], act: squashes, pull: name}) {
			if f := w.step(m); f != nil {
				return f
			}
		}
	}
	return nil
}

// finished judges the end of a history. After a rewrite, the states may differ until the next merge.
func (w *serverWorld) finished() *fault {
	tip := w.judge.tip()
	for _, root := range serverRoots {
		if tip.request != nil && w.judge.green[tip.commit] && tip.envs[root].ApplyOnMerge && !w.judge.agrees(root) {
			return &fault{notApplied, fmt.Sprintf("every merge is finished, and %s has %v, not %v", root, inputsOf(root, w.judge.deployed), inputsOf(root, tip.inputs))}
		}
	}
	return faultIf(w.failing != "", keepsBusy, w.failing)
}

// isPastChecks reports whether a merge has no checks to wait for. One that a reset has removed waits for the tip's.
// One whose environment has a new name or branch waits for a commit that declares it.
func (j *serverJudge) isPastChecks(r *request) bool {
	if r.dropped {
		return j.green[j.tip().commit]
	}
	return slices.ContainsFunc(j.since(r), func(v revision) bool {
		renamed := slices.ContainsFunc(r.roots(), func(root string) bool {
			then, now := v.envs[root], j.tip().envs[root]
			return then.Name != now.Name || then.Branch != now.Branch
		})
		return j.green[v.commit] && !v.removed && !renamed
	})
}
