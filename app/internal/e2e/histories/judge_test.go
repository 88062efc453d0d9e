//go:build e2e || soak

package histories

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// A rule names one way in which chant can break its guarantees.
type rule string

const (
	notPlanned  rule = "change in no approved plan"
	otherAction rule = "another action"
	otherObject rule = "another object"
	otherValue  rule = "another value"
	otherOutput rule = "another output"
	otherCode   rule = "unapproved code"
	notMerged   rule = "approval of an open pull request"
	ineligible  rule = "ineligible approver"
	revoked     rule = "revoked approval"
	resumed     rule = "cancelled apply resumed"
	notApplied  rule = "success with changes left"
	failed      rule = "failure without a cause"
	deadEnd     rule = "dead end"

	// These rules hold only if roots apply separately.
	backwards rule = "root moved backwards"
	heldBack  rule = "approved root held back"
	retried   rule = "failed root retried"
	forgotten rule = "failed root forgotten"
	unaudited rule = "gap in the audit"
	noLine    rule = "approve line missing"
)

// nearness orders the reasons why an approval does not cover a change. If there are several, a fault reports the one
// listed last.
var nearness = []rule{notPlanned, otherAction, otherObject, otherValue, otherOutput, otherCode, notMerged, ineligible, revoked, resumed, tooFew}

type fault struct {
	rule   rule
	detail string
}

// A proposal is a pull request or a direct push.
type proposal struct {
	author   string
	pushed   int            // logical time of its last push
	landed   int            // logical time when it reached main, or 0
	revoked  [len(envs)]int // logical time, by environment
	pushedTo times          // when a push last concerned a root
	roots    []string       // the roots whose inputs it changed, and that have not applied it

	before, edit tree           // main before it landed, and what it changed there
	finished     set            // the roots that were seen to be up to date and checked since
	dropped      map[string]int // when a later edit first undid its change in each root
}

// A path is a way to apply, such as a green apply or a drift correction.
type path int

const (
	greenApply path = iota
	correction
	manualRun
)

const hotfixGate = "-hotfix-"

// A showing is a plan that chant offered for approval.
type showing struct {
	gate  string    // the op and the gate, as in the approve command
	pull  *proposal // nil at a gate of an apply
	made  int       // logical time
	plans map[string]plan
	code  map[string][]string // the versions of scripts and modules, by root
	// effects are the plans as a note should show them. They differ from plans if chant did not plan a root that reads
	// a known output.
	effects map[string]plan
	denied  bool // a policy denied it, so chant offered a waiver
	bare    bool // approved without the report
	env     env
	path    path

	commit       tree
	changesRules bool
}

type approval struct {
	showing

	by       string
	given    int
	revoked  bool
	unlisted bool // its approver was not on the list of approvers then
	stale    bool // the state of a root in its plan changed before its pull request merged
}

// An outcome is what can be seen of one run of a job.
type outcome struct {
	env           env
	path          path
	exit          int
	retry         bool // the job had run for this commit before
	before, after map[string]state
	ran           []string        // versions of the scripts and modules that ran, all in the root named job
	left          map[string]plan // what Terraform still plans for the commit

	tried              []string // the roots whose apply started
	failing            string   // the root in which Terraform was made to fail
	checked, unhealthy bool     // whether canary's check ran, and whether it would fail

	broken, canceled bool     // the history made Terraform fail, or cancelled the job
	revokedGate      string   // revoked while the job ran
	started          []string // the roots that were applying by then
}

// The judge is the test oracle. It knows only what people did and what Terraform did.
type judge struct {
	rootHistory
	guardHistory
	askHistory

	review, byRoot bool
	rules          bool
	waivers        []*approval
	now            int
	landed         []*proposal
	approvals      []*approval
	halves         []string        // IDs of objects that an interrupted replacement destroyed
	held           map[string]int  // when the apply of a root was cancelled
	positions      map[string]tree // the newest commit that Terraform found a root's state to match
	path           path            // of the job that is being judged
	jobs           [len(envs)]jobHistory
}

// jobHistory is about the apply jobs of one environment.
type jobHistory struct {
	ran      int  // the time of the last one
	troubled bool // an apply was stopped, and none has completed since
	// Since the last job, a waiting root was approved, or a freeze or a wait may have ended.
	gateApproved, released bool
}

func (j *judge) position(root string) tree {
	if t, known := j.positions[root]; known {
		return t
	}
	return j.first
}

// reach notes that a root's state matches main.
func (j *judge) reach(root string) {
	if j.positions == nil {
		j.positions = map[string]tree{}
	}
	j.positions[root] = j.main
}

func (j *judge) tick() int {
	j.now++
	return j.now
}

// land records a merge or a push, which concerns the roots that read what it edits.
func (j *judge) land(p *proposal, edit tree) {
	for _, a := range j.approvals {
		if a.pull == p {
			j.accept(a)
			a.stale = j.stateChangedSince(a.showing)
		}
	}
	p.landed, p.before, p.edit, p.dropped = j.tick(), j.main, edit, map[string]int{}
	j.main = j.main.with(edit)
	p.roots = slices.DeleteFunc(slices.Clone(roots), func(root string) bool {
		return !slices.ContainsFunc(slices.Collect(maps.Keys(edit)), func(name string) bool { return j.main.reads(root, name) })
	})
	for _, earlier := range j.landed {
		earlier.drop(edit, j.now)
		for _, root := range roots {
			if earlier.edit.disables(root) && p.before.disables(root) && j.main.disables(root) {
				p.dropped[root] = earlier.landed
			}
		}
	}
	j.landed = append(j.landed, p)
	j.edit(p.roots...)
	if _, edited := edit["script"]; edited {
		j.edit("job")
	}
}

func (j *judge) approve(s showing, by string) {
	job := &j.jobs[s.env]
	job.gateApproved = job.gateApproved || j.isAwaited(s) && !slices.ContainsFunc(j.approvals, func(a *approval) bool {
		return a.gate == s.gate && a.by == by && !a.revoked && reflect.DeepEqual(a.plans, s.plans)
	})
	j.approvals = append(j.approvals, &approval{showing: s, by: by, given: j.tick(), unlisted: s.env == prod && !j.isListed(by)})
	if s.pull == nil {
		j.accept(j.approvals[len(j.approvals)-1])
	}
}

func (j *judge) revoke(gate string) {
	if gate != "" {
		j.revokedAt = j.tick()
	}
	for _, a := range slices.Concat(j.approvals, j.waivers) {
		a.revoked = a.revoked || a.gate == gate
		if a.gate == gate {
			j.rememberRevocation(a)
		}
	}
}

// includes reports whether a plan contains a change that has landed.
func (s showing) includes(p *proposal) bool { return s.pull == p || p.landed < s.made }

// void says why an approval does not count for a root.
func (j *judge) void(a *approval, root string) rule {
	switch {
	case a.path != j.path:
		return notPlanned
	case a.revoked:
		return revoked
	case a.pull != nil && a.pull.landed == 0:
		return notMerged
	case a.by == reader, j.review && a.pull != nil && a.pull.author == a.by, a.env == prod && !j.isListed(a.by):
		return ineligible
	}
	for _, p := range j.landed {
		seen := slices.ContainsFunc(j.approvals, func(b *approval) bool {
			_, shown := b.plans[root]
			return !b.revoked && b.by != reader && b.by != p.author && (b.pull == p || shown && b.includes(p))
		})
		if j.review && !seen && a.includes(p) && slices.Contains(p.roots, root) {
			return ineligible
		}
	}
	return ""
}

// uncovered returns "" if a valid approval of the root passes test, and otherwise the rule that is broken.
func (j *judge) uncovered(root string, test func(*approval) rule) rule {
	nearest := notPlanned
	for _, a := range j.approvals {
		broken, void := test(a), j.void(a, root)
		switch {
		case broken == "" && void == "":
			return ""
		case broken == "":
			broken = void
		case void != "":
			continue
		}
		if slices.Index(nearness, broken) > slices.Index(nearness, nearest) {
			nearest = broken
		}
	}
	return nearest
}

func unless(ok bool, r rule) rule {
	if ok {
		return ""
	}
	return r
}

// applied judges a run of the apply job. It returns nil if only approved changes applied.
func (j *judge) applied(o outcome) *fault {
	job := &j.jobs[o.env]
	o.retry = o.retry && (!j.byRoot || !job.gateApproved)
	if o.retry {
		for _, root := range o.env.roots() {
			delete(j.held, root)
			delete(j.failed, root)
		}
	}
	// A job that may only continue after a freeze or a wait can retry, but need not.
	o.retry, job.gateApproved, job.released, job.ran = o.retry && !job.released, false, false, j.tick()
	rest := slices.DeleteFunc(slices.Clone(roots), func(root string) bool { return slices.Contains(o.started, root) })
	if f := j.changes(o, o.started); f != nil {
		return f
	}
	j.revoke(o.revokedGate)
	if f := j.changes(o, rest); f != nil {
		return f
	}
	if f := j.checks(o); f != nil {
		return f
	}
	stopped := o.broken || o.canceled || o.revokedGate != "" || o.checked && o.unhealthy
	if o.exit != 0 && o.exit != 3 && !stopped && (o.retry || !job.troubled) {
		return &fault{failed, fmt.Sprint("the apply job exited with ", o.exit)}
	}
	if j.byRoot {
		if f := j.separately(o); f != nil {
			return f
		}
	}
	job.troubled = o.exit != 0 && (job.troubled || stopped)
	for later := range o.env {
		j.jobs[later].released = true
	}
	j.remember(o)
	return j.advance(o)
}

// advance updates the commit that each root's state matches, from what Terraform still plans for it.
func (j *judge) advance(o outcome) *fault {
	if j.held == nil {
		j.held = map[string]int{}
	}
	for _, root := range o.env.roots() {
		switch {
		case j.main.disables(root):
		case len(o.left[root]) == 0:
			delete(j.held, root)
			j.reach(root)
			for _, p := range j.landed {
				p.roots = slices.DeleteFunc(p.roots, func(r string) bool { return r == root })
				p.finished.put(p.finished[root] || root != "canary" || !j.checkDue, root)
			}
		case o.exit == 0:
			return &fault{notApplied, fmt.Sprintf("%s still plans %v", root, o.left[root])}
		case o.canceled:
			j.held[root] = j.tick()
		}
	}
	return nil
}

func (j *judge) changes(o outcome, roots []string) *fault {
	for _, root := range roots {
		done := difference(o.before[root], o.after[root])
		if f := j.guarded(o, root); f != nil && len(done) > 0 {
			return f
		}
		for _, address := range slices.Sorted(maps.Keys(done)) {
			c := done[address]
			var r rule
			if strings.HasPrefix(address, outputPrefix) {
				r = j.output(root, address, c)
			} else {
				r = j.resource(root, address, c, o.exit != 0 && (o.broken || o.canceled))
			}
			if r == "" && j.isHeld(root) {
				r = resumed
			}
			if r != "" {
				return &fault{r, fmt.Sprintf("%s: %s %s from %v to %v", root, c.action, address, c.before, c.after)}
			}
		}
		for _, version := range o.ran {
			test := func(a *approval) rule { return unless(slices.Contains(a.code[root], version), otherCode) }
			if r := cmp.Or(j.uncovered(root, test), j.ruled(root, change{}, test)); r != "" && root == "job" {
				return &fault{r, version + " ran"}
			}
		}
	}
	return nil
}

func (j *judge) resource(root, address string, done change, interrupted bool) rule {
	if interrupted && done.action == "delete" {
		j.halves = append(j.halves, done.before[".id"])
	}
	shows := func(a *approval) rule {
		planned := a.plans[root][address]
		if planned.action == "replace" && slices.Contains(j.halves, planned.before[".id"]) {
			switch done.action {
			case "delete":
				planned.action = "delete"
			case "create":
				planned.action, planned.before = "create", nil
			}
		}
		if j.isFollowUp(a, root, address, done) {
			planned.action, planned.before = done.action, done.before
		}
		return mismatch(done, planned)
	}
	return cmp.Or(j.uncovered(root, shows), j.ruled(root, done, shows))
}

// isFollowUp reports whether an update starts from the approved result of an earlier merge that a's plan included.
func (j *judge) isFollowUp(a *approval, root, address string, done change) bool {
	planned := a.plans[root][address]
	inPlace := planned.action == "create" || planned.action == "update" && planned.before[".id"] == done.before[".id"]
	return done.action == "update" && inPlace && slices.ContainsFunc(j.approvals, func(earlier *approval) bool {
		isBelow := func(p *proposal) bool {
			return p != a.pull && a.includes(p) && len(p.edit.concerning(root)) > 0 && (earlier.pull == p || earlier.pull == nil && earlier.includes(p))
		}
		unapproved := func(path string) bool { return !earlier.plans[root][address].promises(path, done.before[path]) }
		return earlier != a && slices.ContainsFunc(j.landed, isBelow) && !slices.ContainsFunc(differing(done.before, planned.before), unapproved)
	})
}

func (j *judge) output(root, address string, done change) rule {
	for _, path := range differing(done.before, done.after) {
		test := func(a *approval) rule {
			return unless(a.plans[root][address].promises(path, done.after[path]), otherOutput)
		}
		if r := j.uncovered(root, test); r != "" {
			return r
		}
	}
	return ""
}

// isHeld reports whether a cancel stopped a root, and no approval of it was given or merged since.
func (j *judge) isHeld(root string) bool {
	since, held := j.held[root]
	return held && !j.approvedSince(root, since)
}

func (j *judge) approvedSince(root string, since int) bool {
	return j.hasApproval(root, func(a *approval) bool { return a.given > since || a.pull != nil && a.pull.landed > since })
}
