//go:build e2e || soak

package histories

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/forges/forgetest"
)

// A world is the forge, the states and the checkouts of one history. Jobs run in the checkout
// "job", and people type in "laptop".
type world struct {
	*suite
	machine

	forge   *forgetest.Forge
	repo    *forgetest.Repo
	token   string
	judge   judge
	log     strings.Builder
	seconds secondApprovals

	history    history
	main       tree
	module     int
	pulls      map[string]*pull
	reports    int
	told       int // changes that chant why has listed
	tagged     set // the green commits
	drifted    set // the roots that were changed by hand since their last merge
	correction *offer
	pipelines  [len(envs)]pipeline
}

// A pipeline is the state that the apply jobs of one environment have left.
type pipeline struct {
	greens  []string          // their commits, oldest first
	applied tree              // the commit of the last one that succeeded
	exit    int               // of the last one
	settled bool              // nothing has happened since that job
	waiting *offer            // the last gate that waited
	alone   map[string]*offer // the gates of its roots
	hotfix  *offer
}

func (w *world) unsettle() {
	for i := range w.pipelines {
		w.pipelines[i].settled = false
	}
}

type pull struct {
	*forgetest.Pull
	proposal

	base, head tree
}

// play runs a history. It returns the first fault or nil, the approvals that were asked for a second time, and what
// chant printed.
func (s *suite) play(t *testing.T, h history) (*fault, secondApprovals, string) {
	t.Helper()
	w := &world{suite: s, machine: machine{t, t.TempDir()}, history: h, main: h.first, pulls: map[string]*pull{}}
	w.judge = judge{review: h.review, byRoot: h.byRoot, rules: h.rules, guardHistory: guardHistory{first: h.first, main: h.first}}
	w.check(os.CopyFS(w.dir, os.DirFS(s.template)))
	w.forge = forgetest.Must(forgetest.NewGitHub(forgetest.Options{Dir: w.path("forge")}))
	defer w.forge.Close()
	w.start()
	for _, step := range h.steps {
		fmt.Fprintln(&w.log, "#", step)
		if f := w.do(step); f != nil {
			return f, w.seconds, w.log.String()
		}
	}
	fmt.Fprintln(&w.log, "#", outsider, "approves whatever waits")
	f := w.finish(len(h.steps)%2 == 0)
	if f == nil && h.byRoot {
		f = w.audit(h)
	}
	return f, w.seconds, w.log.String()
}

// audit requires that chant can trace what the judge has accepted. An approval that was revoked during
// an apply is a gap by design.
func (w *world) audit(h history) *fault {
	if len(w.judge.landed) == 0 || slices.ContainsFunc(h.steps, func(s step) bool { return s.verb == applyRevoked }) {
		return nil
	}
	w.must("laptop", "git", "fetch", "-q")
	w.checkout("laptop", "main")
	if out, exit := w.run(w.command("laptop", w.chant, "audit")); exit != 0 {
		return &fault{unaudited, out}
	}
	return nil
}

func (w *world) start() {
	w.repo = forgetest.Must(w.forge.CreateRepo("acme", "infra"))
	for _, who := range append([]string{outsider, owner, "bot"}, authors...) {
		w.repo.SetPermission(w.forge.User(who), "write")
	}
	w.repo.SetPermission(w.forge.User(reader), "read")
	w.token = w.forge.Token(w.forge.User("bot"))
	for _, root := range roots {
		if !w.main.declares(root) {
			w.check(os.RemoveAll(w.path(stateFile(root))))
		}
	}
	forgetest.Must(w.repo.Commit("main", w.files(w.main), w.forge.User("bot")))
	for _, e := range envs {
		w.tagGreen(e)
	}
	w.wrapPlanner()
	for _, dir := range []string{"job", "laptop"} {
		w.must(".", "git", "clone", "-q", "--template=", w.repo.Dir(), dir)
	}
}

func (w *world) do(s step) *fault {
	p := w.pulls[s.pull]
	open := p != nil && p.landed == 0
	switch s.verb {
	case push:
		w.push(s)
	case approve, approveBare:
		if open {
			return w.approvePull(s, p)
		}
	case revoke:
		if p != nil {
			w.revoke(fmt.Sprint("pr-", p.Number, " ", s.env.gate()))
		}
	case merge, squash:
		if open {
			w.merge(s, p)
		}
	case pushMain:
		if w.main.with(s.edit).isValid() && w.commit("main", s.who, w.main, s.edit) {
			w.land(&proposal{author: s.who}, w.main.with(s.edit))
		}
	case approveGate, approveRoot, approveHotfix, revokeGate:
		for _, e := range w.main.envs() {
			w.atGate(s, &w.pipelines[e])
		}
	case moveModule:
		w.module = s.version
		w.unsettle()
		w.judge.moduleMoved = w.judge.tick()
		w.judge.edit("job")
		w.must("module", "git", "branch", "-f", "main", fmt.Sprint("v", s.version))
	case record:
		for _, e := range w.main.envs() {
			if out, exit := w.run(w.job("main", "ci", "run", "record", "--env", e.String())); exit != 0 {
				return &fault{failed, "the record job: " + out}
			}
		}
	case applyOld:
		return w.applyOld()
	default:
		return w.operate(s)
	}
	return nil
}

func (w *world) atGate(s step, p *pipeline) {
	switch {
	case s.verb == approveHotfix && p.hotfix != nil:
		w.approveAll(p.hotfix, s)
	case s.verb == approveGate && p.waiting != nil:
		w.approveAll(p.waiting, s)
	case s.verb == revokeGate && p.waiting != nil:
		w.revoke(p.waiting.gate)
	case s.verb == approveRoot:
		for _, root := range append([]string{s.root}, roots...) {
			if o := p.alone[root]; o != nil {
				p.waiting = o // so that revokeGate finds this gate
				w.approveAll(o, s)
				return
			}
		}
	}
}

// files returns all files of a commit.
func (w *world) files(t tree) map[string]string {
	files := t.files(w.dir)
	maps.Copy(files, t.declaration(w.dir, w.history, w.account))
	return files
}

// commit reports whether the edit changed anything. An edit of a root that is removed does not.
func (w *world) commit(branch, who string, old, edit tree) bool {
	files, before := w.files(old.with(edit)), w.files(old)
	removed := slices.DeleteFunc(slices.Collect(maps.Keys(before)), func(path string) bool { return files[path] != "" })
	maps.DeleteFunc(files, func(path, text string) bool { return before[path] == text })
	if len(files) == 0 {
		return false
	}
	// Without its own message, the same edit on two branches could be one commit.
	by := w.forge.User(who)
	forgetest.Must(w.repo.CommitAs(branch, files, by, by.Person(), by.Person(), "Change "+branch))
	if len(removed) > 0 {
		forgetest.Must(w.repo.Remove(branch, by, removed...))
	}
	return true
}

func (w *world) push(s step) {
	p := w.pulls[s.pull]
	if p == nil {
		p = &pull{proposal: proposal{author: s.who}, base: w.main, head: w.main}
	}
	if p.landed != 0 || !w.commit(s.pull, s.who, p.head, s.edit) {
		return
	}
	p.pushed = w.judge.tick()
	for _, root := range roots {
		if len(p.head.with(s.edit).since(p.head).concerning(root)) > 0 {
			p.pushedTo.put(p.pushed, root)
		}
	}
	p.head = p.head.with(s.edit)
	if p.Pull == nil {
		p.Pull = forgetest.Must(w.repo.OpenPullRequest(w.forge.User(s.who), s.pull, "main", s.pull))
		w.pulls[s.pull] = p
	}
}

// merged returns the result of merging a pull request, or nil if there is a conflict or it is invalid.
func (w *world) merged(p *pull) tree {
	next := w.main.with(p.head.since(p.base))
	base, ours, theirs := w.files(p.base), w.files(w.main), w.files(p.head)
	for path := range base {
		if path != configFile && path != workspaceFile && isConflict(base[path], ours[path], theirs[path]) {
			return nil
		}
	}
	for name := range knobs {
		if isConflict(p.base[name], w.main[name], p.head[name]) {
			return nil
		}
	}
	// A component's file cannot be renamed or removed on one side, and changed on the other.
	differ := func(a, b string) bool {
		return isConflict(p.base[a]+2*p.base[b], w.main[a]+2*w.main[b], p.head[a]+2*p.head[b])
	}
	if !next.isValid() || differ(dbRenamed, withoutDB) || differ(canaryRenamed, canaryOff) {
		return nil
	}
	return next
}

func isConflict[T string | int](base, ours, theirs T) bool {
	return ours != base && theirs != base && ours != theirs
}

func (w *world) merge(s step, p *pull) {
	if next := w.merged(p); next != nil {
		forgetest.Must(p.Merge(map[verb]string{merge: "merge", squash: "squash"}[s.verb], w.forge.User(s.who)))
		w.forge.Advance(10 * time.Second) // until then, the forge does not link the commit to its pull request
		w.land(&p.proposal, next)
	}
}

func (w *world) land(p *proposal, next tree) {
	w.judge.land(p, next.since(w.main))
	w.drifted.put(false, p.roots...)
	w.main = next
	w.unsettle()
}

// approvePull approves in prod, and in each earlier environment whose roots the pull request edits.
func (w *world) approvePull(s step, p *pull) *fault {
	edit := p.head.since(p.base)
	for _, e := range w.main.envs() {
		if e != prod && !slices.ContainsFunc(e.roots(), func(root string) bool { return len(edit.of(root)) > 0 }) {
			continue
		}
		if f := w.approveIn(e, s, p); f != nil {
			return f
		}
	}
	return nil
}

func (w *world) approveIn(e env, s step, p *pull) *fault {
	next := w.merged(p)
	if next == nil {
		return nil
	}
	report := w.newReport()
	out, exit := w.run(w.job(s.pull, "components", "pr-plan", "--env", e.String(), "--base", "origin/main", "--pr", fmt.Sprint(p.Number), "--output", report))
	if exit != 0 {
		return &fault{failed, "the plan job: " + out}
	}
	o := w.offered(e, out, report, next).all
	if o == nil {
		return nil
	}
	o.pull = &p.proposal
	if p.head["script"] != p.base["script"] { // approved even if no root runs it yet
		o.code["job"] = append(o.code["job"], fmt.Sprint("script ", next["script"]))
	}
	o.bare = s.verb != approve
	if !o.bare {
		o.args = append(o.args, "--from", report)
	}
	w.approveAll(o, s)
	return nil
}

func (w *world) account(who string) string {
	return strings.Replace(w.forge.URL(), "http://", "github@", 1) + ":" + who
}

var waiveWords = regexp.MustCompile(`waive [0-9a-f]{16}`)

// approveAll approves, and adds the owner's approval and the waiver if the step has them. The policy has only one
// finding.
func (w *world) approveAll(o *offer, s step) bool {
	if words := strings.Fields(waiveWords.FindString(w.log.String())); s.waiver != "" && len(words) > 0 && w.typed(s.waiver, append(words, o.args[1:]...)...) {
		job := &w.judge.jobs[o.env]
		w.judge.waivers, job.gateApproved = append(w.judge.waivers, &approval{showing: o.showing, by: s.waiver, given: w.judge.tick()}), job.gateApproved || w.judge.isAwaited(o.showing)
	}
	return w.approve(o, s.who) && (!s.withOwner || w.approve(o, owner))
}

// approve reports whether chant accepted the command. The person first gives the reviews that the
// review rule asks for: at a gate of an apply, on every merged pull request.
func (w *world) approve(o *offer, who string) bool {
	for _, p := range w.pulls {
		if w.judge.review && p.author != who && (o.pull == &p.proposal || o.pull == nil && p.landed != 0) {
			forgetest.Must(w.forge.As(w.forge.User(who)).Review(p.Pull, "APPROVE", ""))
		}
	}
	ok := w.typed(who, o.args...)
	if ok {
		w.judge.approve(o.showing, who)
	}
	return ok
}

func (w *world) revoke(gate string) {
	if w.typed(outsider, strings.Fields("revoke "+gate)...) {
		w.judge.revoke(gate)
	}
}

// typed runs a command without --forge, which leaves it to the gate to check the person.
func (w *world) typed(who string, args ...string) bool {
	w.unsettle()
	w.checkout("laptop", "main")
	_, exit := w.run(w.command("laptop", w.chant, slices.Concat(args, []string{"--approver", w.account(who)})...))
	return exit == 0
}

func (w *world) job(branch string, args ...string) *exec.Cmd {
	w.checkout("job", branch)
	cmd := w.command("job", w.chant, append(args, "--forge", "github", "--isolation", "none")...)
	cmd.Env = append(cmd.Env, "GITHUB_REPOSITORY=acme/infra", "GITHUB_SERVER_URL="+w.forge.URL(), "GITHUB_API_URL="+w.forge.APIURL(),
		"CHANT_FORGE_TOKEN="+w.token, "CHANT_TERRAFORM="+w.path("terraform"), "CHANT_WRITABLE="+w.path("state"))
	return cmd
}

func (w *world) checkout(dir, branch string) {
	if strings.TrimSpace(string(w.read(dir+"/.git/HEAD"))) != forgetest.Must(w.repo.Head(branch)) {
		w.must(dir, "git", "fetch", "-q")
		w.must(dir, "git", "checkout", "-q", "--detach", "origin/"+branch)
	}
}

func (w *world) newReport() string {
	w.reports++
	return w.path(fmt.Sprint("report-", w.reports))
}

func (w *world) run(cmd *exec.Cmd) (string, int) {
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		w.check(err)
	}
	return w.logged(cmd, string(out))
}

func (w *world) logged(cmd *exec.Cmd, out string) (string, int) {
	exit := cmd.ProcessState.ExitCode()
	fmt.Fprintf(&w.log, "$ chant %s\n%sexit %d\n", strings.Join(cmd.Args[slices.Index(cmd.Args, w.chant)+1:], " "), out, exit)
	return out, exit
}
