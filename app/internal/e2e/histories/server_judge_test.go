//go:build e2e || soak

package histories

import (
	"fmt"
	"slices"
)

const (
	notGreen    rule = "state of no green commit"
	notOnMerge  rule = "applied without applyOnMerge"
	falseStatus rule = "success while changes wait"
	noNextStep  rule = "no next step"
	untrue      rule = "untrue reason"
	unexplained rule = "chant does not know"
	silent      rule = "open pull request without an answer"
	unmergeable rule = "correction cannot merge"
	keepsBusy   rule = "job keeps failing"
	tooFew      rule = "fewer approvers than the quorum"
	notOffered  rule = "change that its offer did not show"
)

// A revision is a commit that has been the tip of the deployed branch.
type revision struct {
	commit      string
	inputs      []input
	declaration string
	envs        map[string]declaredEnv // by root
	request     *request               // nil unless a merge made it
	removed     bool                   // a rewrite or a reset has removed it from the branch
	landed      int                    // logical time
}

// A request is what the judge knows of a pull request.
type request struct {
	author      string
	inputs      []input // the values that it wrote
	fixedInputs []input // the failed changes of others that it lets apply
	merger      string  // who pressed the button
	script      input   // the script that it wrote, or ""
	merged      bool
	order       int  // its index among the revisions, once it is merged
	dropped     bool // a reset has removed it from the branch
	declares    bool // it edits the declaration
	configures  bool // it edits the settings of roots
	askedAgain  bool // it was asked for a second approval

	// These are logical times. moved is when it was last closed, retargeted or updated.
	pushed, moved, landed, revoked, dismissed int
	cancelled                                 int // logical time, until a person resumes it
}

// A consent is a review, or an approve or waive command. It covers the inputs that its author saw in the notes.
type consent struct {
	by        string
	request   *request // nil after the merge
	env, root string   // of a command; root is "" unless it is for one root
	shown     []input
	given     int
	dismissed bool
	disabled  bool // its author's account is disabled
	review    bool
	waiver    bool
	stale     bool // it has no current plan: the head was unplanned or outdated, or the command predates the merge
	unasked   bool // a review, although the note asked for its approve command
	alone     bool // the note asked for it, and its plan had no other merge

	saw        []input // like shown, but not cleared by an apply
	overwrites []input // the old values in those notes
	// planned is the logical time at which the notes were last known to be current, and deployed is what the states had
	// then.
	planned  int
	deployed []input
}

// The serverJudge is the test oracle of server histories. It knows what people did and saw, the commits, and the
// states.
type serverJudge struct {
	history       serverHistory
	now           int
	revisions     []revision
	requests      []*request
	consents      []*consent
	green         set // commits
	failedLate    set // commits whose checks failed after they had passed
	everCancelled bool

	deployed []input
	reached  map[string]int // for each root, the oldest revision that its state can be from
	ended    []input        // applied or overwritten at some time
	unowned  []input        // on the branch when it was rewritten, so they count as the rewriter's
	onMerge  set            // roots for which applyOnMerge was accepted
	frozen   set            // roots
	applied  []input        // in a state at some time
	failed   []input        // whose apply has failed at some time
	offered  []input        // shown beside the approve commands that were posted in this step
	fragile  []input        // whose resource has a provisioner
	byHand   []*handEdit

	appliedAt  map[input]int
	thawed     map[string]int // when a root was last unfrozen
	failedAt   map[string]int // when a root last failed
	stopped    map[string]int // when a root failed or was cancelled, until it agrees with a commit again
	rewritten  set            // roots that have had no approval of the branch's new history
	gatePassed set            // environments with an approve command since the server was last up to date
	known      []input        // what was deployed when the server was last up to date

	// These are logical times. informed is when the server was last idle with every event, and branchRenamed is the
	// value that informed had when the branch was renamed.
	informed, rewrittenAt, branchRenamed, mergeRevoked int
}

func newServerJudge(first revision) *serverJudge {
	j := &serverJudge{revisions: []revision{first}, deployed: first.inputs, reached: map[string]int{}, stopped: map[string]int{}, appliedAt: map[input]int{}}
	j.thawed = map[string]int{}
	j.failedAt = map[string]int{}
	j.inform()
	j.onMerge.put(true, "test-app", secondTenant)
	for root, e := range first.envs {
		j.onMerge.put(e.ApplyOnMerge, root)
	}
	return j
}

func (j *serverJudge) tip() revision { return j.revisions[len(j.revisions)-1] }

func (j *serverJudge) tick() int {
	j.now++
	return j.now
}

func (j *serverJudge) consent(c consent) {
	c.given = j.tick()
	c.saw = c.shown
	c.planned = j.informed
	c.deployed = j.known
	j.consents = append(j.consents, &c)
}

// outdate notes that a pull request needs a new plan. A review counts only if the server has read it by then.
func (j *serverJudge) outdate(r *request) {
	for _, c := range j.consents {
		c.stale = c.stale || c.review && c.request == r && c.given > j.informed
	}
}

func (j *serverJudge) quorum(root string) int {
	if j.history.has(withQuorum) || j.history.has(withCentralQuorum) && isProduction(root) {
		return 2
	}
	return 1
}

func (j *serverJudge) cancel(r *request) {
	r.cancelled = j.tick()
	j.everCancelled = true
	for _, i := range j.waiting(r) {
		j.stop(i.root())
	}
}

// resume notes a request to apply. The judge does not work out which cancelled roots it names.
func (j *serverJudge) resume() {
	for _, r := range j.requests {
		r.cancelled = 0
	}
}

func (j *serverJudge) agrees(root string) bool {
	return slices.Equal(inputsOf(root, j.deployed), inputsOf(root, j.tip().inputs))
}

func (j *serverJudge) revoke(r *request) {
	r.revoked = j.tick()
	if r.merged {
		j.mergeRevoked = r.revoked
	}
}

func (j *serverJudge) dismiss(r *request) {
	r.dismissed = j.tick()
	if r.merged && r.script != "" { // a script's empty plan stays approved until a revocation
		return
	}
	for _, c := range j.consents {
		c.dismissed = c.dismissed || c.review && c.request == r
	}
}

// land notes a new tip.
func (j *serverJudge) land(next revision) {
	old := j.tip()
	merged := next.request
	next.landed = j.tick()
	j.revisions[len(j.revisions)-1].removed = merged == nil
	j.revisions = append(j.revisions, next)
	j.ended = append(j.ended, without(old.inputs, next.inputs)...)
	if merged != nil { // a revert makes an old value due again
		j.ended = without(j.ended, without(without(merged.inputs, old.inputs), j.deployed))
	}
	if merged == nil {
		j.rewrite(old, next)
		return
	}
	merged.merged = true
	merged.landed = next.landed
	merged.order = len(j.revisions)
	if next.declaration == old.declaration {
		return
	}
	var approvers set
	for _, c := range j.consents {
		if c.request == merged && c.void() == "" {
			approvers.put(true, c.by)
		}
	}
	for root, e := range next.envs {
		j.onMerge.put(j.onMerge[root] || e.ApplyOnMerge && len(approvers) >= j.quorum(root), root)
	}
}

// void returns why an approval or a waiver does not count, or "".
func (c *consent) void() rule {
	switch r := c.request; {
	case c.dismissed, c.disabled, r != nil && r.revoked > c.given:
		return revoked
	case c.by == reader, r != nil && r.author == c.by:
		return ineligible
	case r != nil && !r.merged:
		return notMerged
	}
	return ""
}

// isWithdrawn reports whether an open pull request had approvals, and has none left.
func (j *serverJudge) isWithdrawn(r *request) bool {
	has := func(why rule) bool {
		return slices.ContainsFunc(j.consents, func(c *consent) bool { return c.request == r && c.void() == why })
	}
	return has(revoked) && !has(notMerged)
}

// originOf returns the pull request that wrote an input, or the zero one.
func (j *serverJudge) originOf(i input) (origin request) {
	for _, r := range j.requests {
		if r.order >= origin.order && (slices.Contains(r.inputs, i) || r.script == i) {
			origin = *r
		}
	}
	return origin
}

// uncovered returns "" if a quorum of valid approvals that match ofKind have shown an input, and otherwise the rule
// that is broken.
func (j *serverJudge) uncovered(i input, quorum int, ofKind func(*consent) bool) rule {
	origin := j.originOf(i)
	nearest := notPlanned
	var approvers set
	for _, c := range j.consents {
		why := c.void()
		switch {
		case !slices.Contains(c.shown, i), !ofKind(c):
			continue
		case why != "":
		case origin.revoked > c.given:
			why = revoked
		case origin.author == c.by && !slices.Contains(j.unowned, i):
			why = ineligible
		case origin.cancelled > c.given && !j.isApprovedSince(origin.cancelled, i):
			why = resumed
		default:
			approvers.put(true, c.by)
			if len(approvers) >= quorum {
				return ""
			}
			why = tooFew
		}
		if slices.Index(nearness, why) > slices.Index(nearness, nearest) {
			nearest = why
		}
	}
	return nearest
}

// isApprovedSince reports whether a quorum has approved a plan with an input after some time. Such an approval lets a
// cancelled apply resume.
func (j *serverJudge) isApprovedSince(at int, i input) bool {
	var people set
	for _, c := range j.consents {
		if c.given > at && !c.waiver && c.void() == "" && slices.Contains(c.shown, i) {
			people.put(true, c.by)
		}
	}
	return len(people) >= j.quorum(i.root())
}

// observe judges what the states hold now.
func (j *serverJudge) observe(deployed []input) *fault {
	for _, root := range serverRoots {
		before := inputsOf(root, j.deployed)
		after := inputsOf(root, deployed)
		if slices.Equal(before, after) {
			continue
		}
		if r := j.advance(root, before, after); r != "" {
			return &fault{r, fmt.Sprintf("%s went from %v to %v", root, before, after)}
		}
	}
	j.deployed = deployed
	for _, i := range without(deployed, j.applied) {
		j.applied = append(j.applied, i)
		j.appliedAt[i] = j.tick()
	}
	j.ended = append(j.ended, without(deployed, j.ended)...)
	for _, c := range j.consents { // an approval is used up by its apply
		c.shown = without(c.shown, deployed)
	}
	return nil
}

func (j *serverJudge) advance(root string, before, after []input) rule {
	matches := func(r revision) bool {
		return j.green[r.commit] && j.isApplyOf(inputsOf(root, r.inputs), before, after)
	}
	ahead := slices.IndexFunc(j.revisions[j.reached[root]:], matches)
	switch {
	case ahead < 0 && slices.ContainsFunc(j.revisions, matches):
		return backwards
	case ahead < 0:
		return notGreen
	case !j.onMerge[root]:
		return notOnMerge
	case j.frozen[root]:
		return notFrozen
	}
	for _, i := range without(after, before) {
		if r := j.unguarded(i, without(after, before)); r != "" {
			return r
		}
	}
	if shown := inputsOf(root, j.offered); len(shown) > 0 && len(without(without(after, before), shown)) > 0 {
		return notOffered
	}
	j.reached[root] += ahead
	if reached := j.revisions[j.reached[root]]; slices.Equal(inputsOf(root, reached.inputs), after) {
		if !j.hasFailedAhead(root, after) {
			delete(j.stopped, root)
		}
		j.rewritten.put(j.rewritten[root] && reached.landed < j.rewrittenAt, root)
	}
	return ""
}

// isApplyOf reports whether a root has got some inputs, or all but those that have failed to apply.
func (j *serverJudge) isApplyOf(wanted, before, after []input) bool {
	left := without(wanted, after)
	if len(left) == 0 {
		return slices.Equal(wanted, after)
	}
	return len(without(left, j.failed)) == 0 && len(without(without(after, before), wanted)) == 0
}

// waiting returns the changes of a merged pull request that are due and have not applied.
func (j *serverJudge) waiting(r *request) []input {
	return slices.DeleteFunc(without(r.inputs, j.ended), func(i input) bool {
		return !slices.Contains(j.tip().inputs, i) || j.originOf(i).order != r.order || !j.tip().envs[i.root()].ApplyOnMerge
	})
}

// since returns the revision that a merge made, and all later ones.
func (j *serverJudge) since(r *request) []revision {
	return j.revisions[slices.IndexFunc(j.revisions, func(v revision) bool { return v.request == r }):]
}

// isGreen reports whether a merge or a later tip has passed its checks, and is still on the branch.
func (j *serverJudge) isGreen(r *request) bool {
	return slices.ContainsFunc(j.since(r), func(v revision) bool { return j.green[v.commit] && !v.removed })
}

// isReset reports whether the branch is back at an earlier tip.
func (j *serverJudge) isReset() bool {
	return slices.ContainsFunc(j.revisions[:len(j.revisions)-1], func(v revision) bool { return v.commit == j.tip().commit })
}
