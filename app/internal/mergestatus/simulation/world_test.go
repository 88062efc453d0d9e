package simulation

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// inputs has the files of each root. Each file is one resource with the file's value. The file "hook" is an exception:
// it changes no plan, and the cloud has the version that ran last.
var inputs = map[string][]string{
	"dev-app": {"hook", "dev-app", "module"}, "dev-db": {"dev-db"}, "web": {"web"},
	"net": {"net", "routes"}, "app": {"hook", "app", "module"}, "dns": {"dns"},
}

var (
	files    = []string{"module", "module", "hook", "hook", "web", "dev-app", "dev-db", "net", "routes", "app", "dns", "readme"}
	upstream = map[string][]string{"app": {"net"}}
	group    = []string{"net", "app"} // sometimes
)

// output is the resource of app that has the applied value of net's file, as a reader of remote state does.
const output = "output"

func resourcesOf(root string) []string {
	if root == "app" {
		return append(slices.Clone(inputs[root]), output)
	}
	return inputs[root]
}

type values map[string]int

type commit struct {
	id      string
	files   values
	changed string
	green   bool
	// changesOutput is set if the commit changes net's output from the applied value.
	changesOutput bool
	// mayCause has the changes that this commit's plan shows in the root that it edits. Any of them may be attributed
	// to it, because a plan does not say what causes a change. An output that has waited at a gate is excluded.
	mayCause []string
}

// world is a repository, its cloud and its people.
type world struct {
	rand    *rand.Rand
	now     time.Time
	commits []*commit // oldest first
	cloud   map[string]values
	envs    []*environment           // in order
	lines   map[string][]gate.Record // of each op's gate, in all environments
	lookup  int                      // what a data source of dns returns; no commit has it
	calm    bool                     // no faults happen
	log     []string
	faults  []string
	asked   []string // the reasons for second approvals so far
	counts  map[string]int
}

// environment has the real records, and the facts that other code reads from the ledger.
type environment struct {
	rootstate.Env

	roots  []string // upstream first
	byRoot bool
	after  []*environment // nearest first
	wait   time.Duration
	mark   *record.Mark
	// approvals are oldest first. applied has when each commit had nothing left to apply.
	approvals []*approval
	applied   map[string]time.Time
	revoked   map[string]rootstate.Revocation
	// frozen and reached are the truth, for the test's checks. reached has when each root was first up to date with a
	// commit.
	frozen  map[string]bool
	reached map[string]map[string]time.Time
	// newest is the last attempt, and started the newest commit at which a root has started.
	newest    *execution
	started   int
	startedAt map[string]int // by root
	ranAt     map[string]int // by root, the commit of its last apply that was recorded as complete
	// running are the applies that have not ended. leftBusy is what a server knows from its newest run.
	running  []*execution
	leftBusy bool
	// merges are by commit. changes and runs are oldest first.
	merges  map[string]record.Merge
	changes []record.Changes
	runs    []*storedRun
	// appliedBy has, by merge, the commit whose apply finished it. final has the merges whose state can no longer
	// change.
	appliedBy map[string]string
	final     map[string]bool
	// failed has the roots that have really started an apply, and have not finished one since.
	failed map[string]bool
	// stopped has the time at which a root was cancelled, or failed in an apply by root. A request to apply clears it.
	stopped map[string]string
}

func newWorld(seed uint64, counts map[string]int) *world {
	w := &world{rand: rand.New(rand.NewPCG(seed, 0)), now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), cloud: map[string]values{}, lines: map[string][]gate.Record{}, counts: counts}
	w.commits = []*commit{{id: "c0", files: values{}, green: true}}
	dev := w.newEnvironment("dev", "dev-db", "dev-app")
	staging := w.newEnvironment("staging", "web")
	prod := w.newEnvironment("prod", "net", "dns", "app")
	staging.after = []*environment{dev}
	prod.after = []*environment{staging, dev}
	prod.wait = time.Duration(w.rand.IntN(2)) * time.Hour
	w.envs = []*environment{dev, staging, prod}
	return w
}

func (w *world) newEnvironment(name string, roots ...string) *environment {
	e := &environment{
		Env: rootstate.Env{Name: name, Applied: &record.Apply{Commit: "c0"}}, roots: roots, byRoot: w.chance(2),
		applied: map[string]time.Time{}, revoked: map[string]rootstate.Revocation{}, frozen: map[string]bool{}, startedAt: map[string]int{}, ranAt: map[string]int{}, reached: map[string]map[string]time.Time{},
		merges: map[string]record.Merge{}, appliedBy: map[string]string{}, final: map[string]bool{}, failed: map[string]bool{}, stopped: map[string]string{},
	}
	for _, root := range roots {
		w.cloud[root] = values{}
		e.reached[root] = map[string]time.Time{}
	}
	return e
}

func (w *world) chance(oneIn int) bool     { return w.rand.IntN(oneIn) == 0 }
func (w *world) pick(from []string) string { return from[w.rand.IntN(len(from))] }
func (w *world) tip() *commit              { return w.commits[len(w.commits)-1] }

// note logs an event. Each has its own timestamp.
func (w *world) note(event string) {
	w.now = w.now.Add(time.Second)
	w.log = append(w.log, event)
}

func (w *world) line() (ids []string) {
	for _, c := range slices.Backward(w.commits) {
		ids = append(ids, c.id)
	}
	return ids
}

func (w *world) index(id string) int {
	return slices.IndexFunc(w.commits, func(c *commit) bool { return c.id == id })
}

// merge sets a file to a new value, or to an earlier one. Most merges are approved, some on an older base.
func (w *world) merge(file string) {
	value := len(w.commits)
	if w.chance(4) {
		value = w.commits[w.rand.IntN(len(w.commits))].files[file]
	}
	on := len(w.commits) - 1
	if w.chance(4) {
		on = w.rand.IntN(len(w.commits))
	}
	c := &commit{id: "c" + strconv.Itoa(len(w.commits)), files: maps.Clone(w.tip().files), green: true}
	shown := maps.Clone(w.commits[on].files)
	if c.files[file] != value {
		c.changed = file
	}
	c.files[file] = value
	shown[file] = value
	c.files[output] = c.files["net"]
	c.changesOutput = c.changed == "net" && value != w.cloud["net"]["net"]
	w.note(fmt.Sprintf("%s sets %s to %d, planned on c%d", c.id, file, value, on))
	var approving []*environment
	for _, e := range w.envs {
		if len(e.changedBy(c)) > 0 && !w.chance(4) {
			approving = append(approving, e)
			w.writeApproval(e, c.id)
		}
	}
	for _, e := range w.envs {
		if roots := e.changedBy(c); len(roots) > 0 && w.isOpen(e, c.id) {
			m := cover.Merge{PR: len(w.commits), Op: c.id, Commit: c.id, OnTopOf: w.line()[len(w.commits)-1-on:], Side: w.plan(shown, withReaders(roots))}
			w.addApproval(e, m, slices.Contains(approving, e))
		}
	}
	for _, e := range w.envs {
		e.merges[c.id] = w.recordMerge(e, c)
	}
	w.commits = append(w.commits, c)
}

func (e *environment) changedBy(c *commit) []string {
	return slices.DeleteFunc(slices.Clone(e.roots), func(root string) bool { return !slices.Contains(inputs[root], c.changed) })
}

func (w *world) freeze(e *environment, root string, frozen bool) {
	w.note(fmt.Sprint(root, " is frozen: ", frozen))
	e.frozen[root] = frozen
	e.Holds.Act(record.FreezeAct{Members: []string{root}, Ends: !frozen, By: "carol", At: w.now})
}

func (w *world) request(e *environment) {
	w.note("an apply of " + e.Name + " is requested")
	e.mark = new(rootstate.RequestMark(w.tip().id))
	clear(e.stopped)
	e.Retry(rootstate.Scope{All: true})
}

func withReaders(roots []string) []string {
	if slices.Contains(roots, "net") && !slices.Contains(roots, "app") {
		return append(slices.Clone(roots), "app")
	}
	return roots
}

// plan simulates a plan of some roots with the given files. An output that is about to change is left unknown.
func (w *world) plan(files values, roots []string) cover.Side {
	side := cover.Side{Doc: &changeset.Document{}, Sources: map[string]string{}}
	wanted := maps.Clone(files)
	wanted[output] = w.cloud["net"]["net"]
	for _, root := range roots {
		member := changeset.Member{Member: root, Status: changeset.Planned}
		for _, file := range inputs[root] {
			side.Sources[root] += strconv.Itoa(files[file]) + " "
		}
		var effects string
		for _, name := range resourcesOf(root) {
			switch {
			case name == output && slices.Contains(roots, "net") && files["net"] != wanted[output]:
				member.Holes = []changeset.Hole{{Address: output, Type: changeset.InputHole}}
			case name != "hook" && w.cloud[root][name] != wanted[name]:
				before := strconv.Itoa(w.cloud[root][name])
				after := w.newValue(name, wanted[name])
				effects += name + before + ">" + after
				side.Doc.Entries = append(side.Doc.Entries, changeset.Entry{
					Member: root, Address: name, Action: changeset.Update,
					Attributes: []changeset.Attribute{{Path: "value", Before: digest.StringOf(before), After: digest.StringOf(after)}},
				})
			}
		}
		d, _ := digest.Of("plan", digest.StringOf(effects)) // cannot fail for a string
		member.PlanDigest = &d
		side.Doc.Members = append(side.Doc.Members, member)
	}
	return side
}

func isHole(plan cover.Side, root string) bool {
	m, _ := plan.Doc.Member(root)
	return len(m.Holes) > 0
}

// newValue is what a plan shows for a version of a file.
func (w *world) newValue(file string, version int) string {
	if file == "dns" {
		return fmt.Sprint(version, " at ", w.lookup)
	}
	return strconv.Itoa(version)
}

func (w *world) isUpToDate(root string, c *commit) bool {
	return !slices.ContainsFunc(resourcesOf(root), func(file string) bool { return file != "hook" && w.cloud[root][file] != c.files[file] })
}

// code implements rootstate.Code with the file values of the simulated commits.
func (w *world) code() rootstate.Code {
	uses := func(m record.Merge, root string) bool {
		return slices.Contains(inputs[root], w.commits[w.index(m.Commit)].changed)
	}
	return rootstate.Code{
		Changes: uses, Uses: uses,
		Dropped: func(record.Merge, string) rootstate.Void { return rootstate.Void{} }, // a merge has one file, so none is partly dropped
		Reverts: func(later, earlier record.Merge, roots []string) bool {
			i := w.index(earlier.Commit)
			j := w.index(later.Commit)
			file := w.commits[i].changed
			undoes := w.commits[j].changed == file && w.commits[j-1].files[file] == w.commits[i].files[file] && w.commits[j].files[file] == w.commits[i-1].files[file]
			reverts := undoes && slices.ContainsFunc(roots, func(root string) bool { return uses(earlier, root) })
			if reverts {
				w.counts["revert"]++
			}
			return reverts
		},
	}
}
