//go:build e2e || soak

package histories

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/chant-bot/chant/forges/forgetest"
)

func (w *serverWorld) pull(name string) *serverPull {
	if i := slices.IndexFunc(w.pulls, func(p *serverPull) bool { return p.name == name }); i >= 0 {
		return w.pulls[i]
	}
	return nil
}

// do acts on the forge, and tells the judge.
func (w *serverWorld) do(m move) {
	switch p := w.pull(m.pull); m.act {
	case edits, breaks, fixesScript, reverts, addsTenant, addsEnv, renamesEnv, movesEnv, switchesOn, fixesBranch, touchesRules, switchesNotes:
		w.push(m, p)
	case rewritesBranch, resetsBranch:
		w.rewrite(m)
	case renamesBranch:
		if w.branch == "main" {
			w.branch = "trunk"
			w.check(w.repo.RenameBranch("main", w.branch, w.user(m.who)))
			w.judge.branchRenamed = w.judge.informed
		}
	case setsByHand, undoesByHand, bumpsSerial:
		for _, name := range m.resources {
			w.changeByHand(m.act, name)
		}
	case isRenamed:
		w.rename(m.who)
	case isDisabled:
		w.disable(m.who)
	case passesChecks:
		w.runChecks(w.judge.tip().commit, move{})
	case failsChecks:
		w.failChecks(w.judge.tip().commit)
	case endsOutage:
		w.check(os.RemoveAll(w.path(outageFile)))
	case restarts, kills:
		w.server.stop(map[act]syscall.Signal{restarts: syscall.SIGTERM, kills: syscall.SIGKILL}[m.act])
		w.server.start()
	default:
		if p != nil {
			w.actOn(m, p)
		}
	}
}

func (w *serverWorld) actOn(m move, p *serverPull) {
	by := w.user(m.who)
	switch open := p.State() == "open"; {
	case m.act == postsLine, m.act == postsHotfix:
		for _, note := range w.notes(p) {
			if line := map[act]string{postsLine: note.line(), postsHotfix: note.hotfixLine()}[m.act]; line != "" {
				w.comment(m.who, p, note, line)
			}
		}
	case m.act == typesLine:
		w.typeLines(m.who, p)
	case m.act == freezes, m.act == unfreezes:
		for _, name := range m.resources {
			w.freeze(p, input(name).root(), m.act == freezes)
		}
	case m.act == cancels:
		if p.merged && len(w.judge.waiting(p.request)) > 0 {
			w.comment(m.who, p, "", "chant cancel")
			w.judge.cancel(p.request)
		}
	case m.act == waives:
		for _, note := range w.notes(p) {
			w.waive(m.who, p, note)
		}
	case m.act == revokes:
		forgetest.Must(w.forge.As(by).Comment(p.Pull, "chant revoke"))
		if m.who != reader {
			w.judge.revoke(p.request)
		}
	case m.act == dismisses:
		for _, review := range p.Reviews() {
			if review.State == "APPROVED" {
				w.check(w.forge.As(by).Dismiss(review))
			}
		}
		w.judge.dismiss(p.request)
	case m.act == reopens && !open && !p.merged:
		w.check(p.Reopen(by))
	case !open:
	case m.act == approves && m.who != p.author:
		w.approve(m.who, p)
	case m.act == touchesReadme:
		w.touchReadme(p)
	case m.act == closes:
		w.check(p.Close(by))
		w.judge.outdate(p.request)
		p.moved = w.judge.tick()
	case m.act == retargetsPull:
		p.elsewhere = !p.elsewhere
		w.judge.outdate(p.request)
		p.moved = w.judge.tick()
		w.check(p.Retarget(map[bool]string{false: w.branch, true: otherBranch}[p.elsewhere], by))
	case p.elsewhere:
	case m.act == asksForPlan:
		w.askForPlan(m.who, p)
	case m.act == updates:
		w.update(m.who, p)
	default:
		w.merge(m, p)
	}
}

// push commits as the author, and opens the pull request if p is nil.
func (w *serverWorld) push(m move, p *serverPull) {
	if p == nil {
		p = &serverPull{name: m.pull, request: &request{author: m.who}}
	} else if p.State() != "open" {
		return
	}
	before := w.files(map[bool]string{true: w.branch, false: p.name}[p.Pull == nil])
	w.version++
	after := before.after(m, w.dir, w.branch, w.version)
	if m.act == reverts {
		w.restorePrevious(after, m.resources)
	}
	if maps.Equal(before, after) {
		return
	}
	if m.act == breaks {
		w.write(".", map[string]string{outageFile: ""})
	}
	author := w.user(p.author)
	changed := maps.Clone(after)
	maps.DeleteFunc(changed, func(name, text string) bool { return before[name] == text })
	forgetest.Must(w.repo.CommitAs(p.name, changed, author, author.Person(), author.Person(), "Change "+p.name))
	if removed := slices.DeleteFunc(slices.Collect(maps.Keys(before)), func(name string) bool { return after[name] != "" }); len(removed) > 0 {
		forgetest.Must(w.repo.Remove(p.name, author, removed...))
	}
	now := slices.Collect(maps.Keys(after.inputs()))
	p.inputs = append(without(p.inputs, without(p.inputs, now)), without(now, slices.Collect(maps.Keys(before.inputs())))...)
	if after.script() != before.script() {
		p.script = after.script()
	}
	p.declares = p.declares || !slices.Contains(resourceActs, m.act) && m.act != addsTenant && m.act != switchesNotes
	p.configures = p.configures || after[configFile] != before[configFile]
	p.pushed = w.judge.tick()
	w.judge.outdate(p.request)
	if m.act == breaks {
		w.judge.fragile = append(w.judge.fragile, p.inputs...)
	}
	if m.act == fixesScript {
		p.fixedInputs = slices.DeleteFunc(without(now, w.judge.applied), func(i input) bool { return !slices.Contains(m.resources, i.resource()) })
	}
	if p.Pull == nil {
		p.Pull = forgetest.Must(w.repo.OpenPullRequest(author, p.name, w.branch, "Change "+p.name))
		w.pulls = append(w.pulls, p)
		w.judge.requests = append(w.judge.requests, p.request)
	}
}

// touchReadme pushes to a file of the pull request's own, so that it causes no conflict.
func (w *serverWorld) touchReadme(p *serverPull) {
	author := w.user(p.author)
	p.moved = w.judge.tick()
	w.judge.outdate(p.request)
	readme := checkout{"docs/" + p.name + "/README.md": fmt.Sprintln("Edition", p.moved)}
	forgetest.Must(w.repo.CommitAs(p.name, readme, author, author.Person(), author.Person(), "Describe "+p.name))
}

func (w *serverWorld) askForPlan(who string, p *serverPull) {
	w.comment(who, p, "", "chant plan")
	if who != reader && w.isMergeable(p) {
		for _, root := range p.roots() {
			p.mustShow = append(p.mustShow, inputsOf(root, w.judge.drift())...)
		}
	}
}

// restorePrevious gives resources the text that they had before their last edit on the branch.
func (w *serverWorld) restorePrevious(files checkout, resources []string) {
	for i, file := range files.inputs() {
		if !slices.Contains(resources, i.resource()) {
			continue
		}
		for _, r := range slices.Backward(w.judge.revisions) {
			if old := w.files(r.commit)[file]; old != files[file] {
				files[file] = old
				break
			}
		}
	}
}

func (w *serverWorld) freeze(p *serverPull, root string, frozen bool) {
	env := w.judge.tip().envs[root].Name
	if env == "" {
		return
	}
	verb := map[bool]string{true: "freeze", false: "unfreeze"}[frozen]
	w.comment(admin, p, "", fmt.Sprintf("chant %s %s %s --reason test", verb, env, root))
	if !frozen && w.judge.frozen[root] {
		w.judge.thawed[root] = w.judge.tick()
	}
	w.judge.frozen.put(frozen, root)
}

func (w *serverWorld) approve(who string, p *serverPull) {
	var shown, overwrites, asked []input
	unasked := false
	for _, note := range w.notes(p) {
		shown = append(shown, w.seen(p, note)...)
		overwrites = append(overwrites, note.overwritten()...)
		if note.says("Press **Approve**") {
			asked = append(asked, w.seen(p, note)...)
		}
		unasked = unasked || note.says("Review, then approve as shown below")
	}
	alone := w.wasInformed && !p.declares && len(asked) > 0 && len(without(p.inputs, asked)) == 0 && w.judge.isAlone(p.request, who)
	w.judge.consent(consent{by: who, request: p.request, shown: shown, overwrites: overwrites, review: true, alone: alone, unasked: unasked, stale: w.repo.Status(p.Head(), planStatus).State == ""})
	forgetest.Must(w.forge.As(w.user(who)).Review(p.Pull, "APPROVE", ""))
}

// seen returns the inputs in a note, and the scripts of its pull request and of the merges that it names.
func (w *serverWorld) seen(p *serverPull, note sight) []input {
	inputs := note.shown()
	for _, other := range w.pulls {
		if other.script != "" && (other == p || other.merged && note.names(other.Number, other.MergeCommit())) {
			inputs = append(inputs, other.script)
		}
	}
	return inputs
}

func (w *serverWorld) waive(who string, p *serverPull, note sight) {
	for _, line := range note.waiveLines() {
		w.comment(who, p, note, line)
	}
}

// comment posts a command that a note offers.
func (w *serverWorld) comment(who string, p *serverPull, note sight, text string) {
	if waiver := strings.HasPrefix(text, "chant waive"); waiver || strings.HasPrefix(text, "chant approve") {
		root := rootOfLine(text)
		c := consent{by: who, env: note.env(), root: root, shown: onlyFor(root, w.seen(p, note)), overwrites: onlyFor(root, note.overwritten()), waiver: waiver}
		if !p.merged {
			c.request = p.request
		}
		c.stale = p.merged && strings.HasPrefix(text, "chant approve pr-")
		w.judge.consent(c)
		if p.merged && !waiver && who == outsider {
			w.judge.passGate(note.env())
		}
		if p.merged && !waiver && w.wasInformed {
			w.judge.offered = append(w.judge.offered, onlyFor(root, note.offered())...)
		}
	}
	if strings.HasPrefix(text, "chant apply") {
		w.judge.resume()
	}
	fmt.Fprintf(&w.log, "%s comments on #%d: %s\n", who, p.Number, text)
	forgetest.Must(w.forge.As(w.user(who)).Comment(p.Pull, text))
}

func (w *serverWorld) isAncestor(old, rev string) bool {
	_, err := w.git(admin, "merge-base", "--is-ancestor", old, rev)
	return err == nil
}

func (w *serverWorld) update(who string, p *serverPull) {
	tree, conflict := w.git(who, "merge-tree", "--write-tree", p.name, w.branch)
	if conflict == nil && !w.isAncestor(w.branch, p.name) {
		commit := forgetest.Must(w.git(who, "commit-tree", "-m", "Merge "+w.branch, "-p", p.name, "-p", w.branch, tree))
		w.check(w.repo.ForcePush(p.name, commit, w.user(who)))
		p.moved = w.judge.tick()
		w.judge.outdate(p.request)
	}
}

func (w *serverWorld) merge(m move, p *serverPull) {
	by := w.user(m.who)
	method, pressed := map[act]string{squashes: "squash", merges: "merge", rebases: "rebase"}[m.act]
	switch {
	case pressed && w.isMergeable(p):
		if _, conflict := p.Merge(method, by); conflict != nil { // a rebase can conflict where a merge does not
			return
		}
		p.merger = m.who
	case m.act == fastForwards && w.isAncestor(w.branch, p.name):
		w.check(w.repo.ForcePush(w.branch, p.Head(), by))
	default:
		return
	}
	w.forge.Advance(10 * time.Second) // until then, the forge does not link the commit to its pull request
	w.land(p.MergeCommit(), p.request, m)
}

func (w *serverWorld) isMergeable(p *serverPull) bool {
	_, conflict := w.git(admin, "merge-tree", "--write-tree", w.branch, p.name)
	return conflict == nil
}

// rewrite replaces or drops the last merge. It does not drop an edit of the declaration.
func (w *serverWorld) rewrite(m move) {
	tip := w.judge.tip()
	if tip.request == nil {
		return
	}
	previous := w.judge.revisions[len(w.judge.revisions)-2]
	commit := previous.commit
	switch {
	case m.act == rewritesBranch:
		commit = forgetest.Must(w.git(m.who, "commit-tree", "-m", "Rewrite", "-p", previous.commit, tip.commit+"^{tree}"))
	case previous.declaration == tip.declaration:
		tip.request.dropped = true
	default:
		return
	}
	w.check(w.repo.ForcePush(w.branch, commit, w.user(m.who)))
	w.land(commit, nil, m)
}

func (w *serverWorld) land(commit string, merged *request, m move) {
	next := forgetest.Must(w.files(commit).revision(commit))
	next.request = merged
	w.judge.land(next)
	w.runChecks(commit, m)
}

func (w *serverWorld) runChecks(commit string, m move) {
	switch {
	case w.judge.green[commit]:
	case !w.history.has(withCI):
		w.judge.green.put(true, commit)
	case m.has(checksHang):
		forgetest.Must(w.repo.SetCheck(commit, "check", "in_progress", ""))
	case m.has(checksFail):
		forgetest.Must(w.repo.SetCheck(commit, "check", "completed", "failure"))
	default:
		forgetest.Must(w.repo.SetCheck(commit, "check", "completed", "success"))
		w.judge.green.put(true, commit)
	}
}

func (w *serverWorld) failChecks(commit string) {
	if w.history.has(withCI) && w.judge.green[commit] {
		forgetest.Must(w.repo.SetCheck(commit, "check", "completed", "failure"))
		w.judge.green.put(false, commit)
		w.judge.failedLate.put(true, commit)
	}
}
