//go:build e2e || soak

package scenarios_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/app/internal/stages/auditing"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgetest"
)

const ledgerBranch = "chant/lifecycle"

// rule returns the settings of one rule of the server for prod.
func rule(fields string) string {
	return `rules: [{name: floor, contact: "the platform team", envs: [prod], ` + fields + `}]`
}

func (w *world) account(login string) string {
	return "github@" + strings.TrimPrefix(w.forge.URL(), "http://") + ":" + login
}

// restart starts the server again with other settings, and waits for its first sweep.
func (w *world) restart(settings string) {
	w.t.Helper()
	w.check(w.watch.Idle(w.t.Context()))
	w.stop()
	w.settings = settings
	w.start()
	w.check(w.watch.Sweep(w.t.Context()))
}

// editLedger pushes to the ledger as someone with write permission can.
func (w *world) editLedger(path string, edit func(string) string) {
	w.t.Helper()
	w.check(w.watch.Idle(w.t.Context()))
	text := forgetest.Must(w.repo.ReadFile(ledgerBranch, path))
	forgetest.Must(w.repo.Commit(ledgerBranch, map[string]string{path: edit(text)}, w.forge.User("bob")))
	w.check(w.watch.Sweep(w.t.Context()))
}

// recordApplyByHand pushes a record which says that the last merge has applied.
func (w *world) recordApplyByHand() {
	w.t.Helper()
	w.check(w.watch.Idle(w.t.Context()))
	merge := w.mergeRecord("main")
	forged := record.Apply{Env: "prod", Base: merge.Base, Commit: merge.Commit, Via: record.ViaNothing, Timestamp: "2030-01-01T00:00:00.000Z"}
	files := map[string]string{record.GreenApplyPath("", "prod"): string(forged.JSON()), record.AppliesPath("", "prod", forged.Commit): string(forged.JSON())}
	forgetest.Must(w.repo.Commit(ledgerBranch, files, w.forge.User("bob")))
	w.check(w.watch.Sweep(w.t.Context()))
}

// copyAs appends the last line of a gate file under another name.
func copyAs(from, to string) func(string) string {
	return func(text string) string {
		return text + "\n" + strings.ReplaceAll(text[strings.LastIndex(text, "\n")+1:], ":"+from, ":"+to)
	}
}

func (w *world) redeclare(branch, old, now string) *forgetest.Pull {
	w.t.Helper()
	text := forgetest.Must(w.repo.ReadFile("main", "chant.workspace.json"))
	if !strings.Contains(text, old) {
		w.t.Fatalf("the declaration lacks %q: %s", old, text)
	}
	return w.open(w.forge.User("bob"), branch, map[string]string{"chant.workspace.json": strings.Replace(text, old, now, 1)})
}

func (w *world) approves(p *forgetest.Pull, op string, users ...string) {
	w.t.Helper()
	line := w.line(p, "prod", op)
	for _, user := range users {
		w.say(p, remark{user, line, counted("")})
	}
}

// approveByHand runs a note's approve command on the command line, and returns what it prints.
func (w *world) approveByHand(line, user string) string {
	w.t.Helper()
	var o cli.ApproveOptions
	forgetest.Must(kong.Must(&o).Parse(append(strings.Fields(line)[2:], "--approver", w.account(user))))
	var out strings.Builder
	host := newCheckout(w).cliHost()
	host.Stdout = &out
	host.Stderr = &out
	w.check(cli.Approve(w.t.Context(), host, o))
	return out.String()
}

func (w *world) auditReport() (report auditing.Report) {
	w.t.Helper()
	c := newCheckout(w)
	var out strings.Builder
	host := c.cliHost()
	host.Stdout = &out
	_ = cli.Audit(w.t.Context(), host, cli.AuditOptions{JSON: true}) // the report has its gaps
	w.check(json.Unmarshal([]byte(out.String()), &report))
	return report
}

// policyDir has a policy that denies the value "open".
func policyDir(t *testing.T) string {
	t.Helper()
	testenv.Program(t, "conftest")
	dir := t.TempDir()
	for name, text := range map[string]string{
		"open.rego":   "package main\ndeny contains \"it is open\" if {\nsome r in input.resource_changes\nr.change.after.input in data.banned\n}\n",
		"banned.yaml": "banned: [open]\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

var waiveLine = regexp.MustCompile(`(?m)^chant waive .*`)

var centralCases = map[string]struct {
	hosts string
	envs  []string
	// settings are those that the server first starts with.
	settings func(*world) string
	play     func(*world)
}{
	"a name on the ledger is no approval": {"only server", []string{`"prod", "minApprovals": 0`}, quorumOfTwo, func(w *world) {
		p := w.propose("a", "second")
		w.noted(p, "prod", "The server's rule `floor` requires 2 approvals. This repository cannot change that; ask the platform team.")
		w.approves(p, "pr-1", "alice")
		w.editLedger("_gates/pr-1.jsonl", copyAs("alice", "robot-admin"))
		w.merge(p)
		w.status(p, "chant/apply", "pending", "")
		w.noted(p, "prod", "The server's rule `floor` requires 2 approvals.")
		w.holds("a", "first")
		w.approves(p, "green-", "robot-admin")
		w.status(p, "chant/apply", "success", "applied")
		w.holds("a", "second")

		report := w.auditReport()
		if len(report.Gaps) > 0 || report.Applies[len(report.Applies)-1].Central[0].MinApprovals != 2 {
			w.t.Errorf("the audit reports %+v", report)
		}
		w.lacks(w.noted(p, "prod", "applied"), "cannot confirm")
	}},
	"the command line says that its approval does not count": {"only server soak", []string{`"prod", "minApprovals": 2`}, quorumOfTwo, func(w *world) {
		first := w.propose("a", "second")
		w.approves(first, "pr-1", "alice", "robot-admin")
		w.merge(first)
		w.status(first, "chant/apply", "success", "applied")
		p := w.propose("a", "third")
		w.approves(p, "pr-2", "alice")
		w.merge(p)
		said := w.approveByHand(w.line(p, "prod", "green-"), "robot-admin")
		if !strings.Contains(said, "the server's rule floor, so this does not count") || strings.Contains(said, "of 2 approvals") {
			w.t.Errorf("chant approve said:\n%s", said)
		}
		w.check(w.watch.Sweep(w.t.Context()))
		w.noted(p, "prod", "the forge does not confirm the approval of robot-admin")
		w.holds("a", "second")
	}},
	"the note counts the approvals of a hotfix": {"only server soak", []string{`"dev", "gate": "dev", "components": ["a"]`, `"prod", "after": "dev", "components": ["b"]`}, quorumOfTwo, func(w *world) {
		p := w.proposeBoth()
		w.approves(p, "pr-1", "alice", "robot-admin")
		w.merge(p)
		offered := regexp.MustCompile(`(?m)^chant approve (\S+ \S+-hotfix-\S+) .*`).FindStringSubmatch(w.noted(p, "prod", "Apply a hotfix"))
		hotfix := func(user string) {
			w.say(p, remark{user, strings.Replace(offered[0], "WHY", "outage", 1), counted("")})
		}
		hotfix("alice")
		w.noted(p, "prod", "the hotfix of b is not approved yet: 1 of 2 approvals, by alice.")
		w.say(p, remark{"alice", "chant revoke " + offered[1], counted("")})
		w.lacks(w.noted(p, "prod", "Apply a hotfix"), "the hotfix of b is not approved yet")
		hotfix("robot-admin")
		w.noted(p, "prod", "the hotfix of b is not approved yet: 1 of 2 approvals, by robot-admin.")
		w.holds("b", "first")
		hotfix("alice")
		w.status(p, "chant/apply@prod", "success", "applied")
		w.lacks(w.noted(p, "prod", "applied"), "not approved yet")
		w.holds("b", "second")
	}},
	"the audit counts by the recorded rule": {"only server soak", []string{`"prod"`}, quorumOfTwo, func(w *world) {
		p := w.propose("a", "second")
		w.approves(p, "pr-1", "alice", "robot-admin")
		w.merge(p)
		w.status(p, "chant/apply", "success", "applied")
		w.repairLedger(func() { // or else the server undoes the edit
			const file = "_gates/pr-1.jsonl"
			edited := strings.ReplaceAll(forgetest.Must(w.repo.ReadFile(ledgerBranch, file)), ":robot-admin", ":alice")
			forgetest.Must(w.repo.Commit(ledgerBranch, map[string]string{file: edited}, w.forge.User("bob")))
		})
		if gaps := w.auditReport().Gaps; !slices.ContainsFunc(gaps, func(g auditing.Gap) bool { return g.Code == "too-few-approvals" }) {
			w.t.Errorf("the audit reports %+v", gaps)
		}
	}},
	"overlapping merges need no second approval": {"only server soak", []string{`"prod", "applyBy": "root"`}, quorumOfTwo, func(w *world) {
		first := w.propose("a", "second")
		second := w.open(w.forge.User("bob"), "comment", map[string]string{"roots/a/notes.tf": "# a note\n", "roots/b/main.tf": root("b", "second")["roots/b/main.tf"]})
		w.approves(first, "pr-1", "alice", "robot-admin")
		w.approves(second, "pr-2", "alice", "robot-admin")
		w.merge(second, first)
		w.status(first, "chant/apply", "success", "applied")
		w.status(second, "chant/apply", "success", "applied")
	}},
	"an edited record stops applies until it is accepted": {"only server", []string{`"prod"`}, quorumOfTwo, func(w *world) {
		p := w.propose("a", "second")
		w.approves(p, "pr-1", "alice", "robot-admin")
		w.say(p, remark{"alice", "chant revoke", counted("")})
		w.editLedger("_gates/pr-1.jsonl", func(text string) string { return text[:strings.LastIndex(text, "\n")] })
		w.noted(p, "prod", "nothing applies in prod for now")
		w.merge(p)
		w.status(p, "chant/apply", "failure", "someone else edited the ledger")
		w.noted(p, "prod", "changes `_gates/pr-1.jsonl`, and the server did not write it")
		w.holds("a", "first")
		forgetest.Must(app.AcceptLedger(w.t.Context(), w.serverConfig(), w.served()))
		w.check(w.watch.Sweep(w.t.Context()))
		w.status(p, "chant/apply", "pending", "not covered") // the server has restored the revocation
		w.approves(p, "green-"+p.MergeCommit()[:12], "alice", "robot-admin")
		w.status(p, "chant/apply", "success", "applied")
	}},
	"an apply that someone else records is not believed": {"only server soak", []string{`"prod"`}, quorumOfTwo, func(w *world) {
		p := w.propose("a", "second")
		w.approves(p, "pr-1", "alice")
		w.merge(p)
		w.noted(p, "prod", "waits for 1 approval at")
		w.recordApplyByHand()
		w.noted(p, "prod", "and the server did not write it")
		w.status(p, "chant/apply", "failure", "someone else edited the ledger")
		w.holds("a", "first")
	}},
	"an apply that someone else records is not confirmed": {"only server soak", []string{`"prod"`}, quorumOfTwo, func(w *world) {
		manual := w.redeclare("manual", `"applyOnMerge": true`, `"applyOnMerge": false`)
		w.noted(manual, "prod", "nothing to plan")
		w.merge(manual)
		p := w.propose("a", "second")
		w.approves(p, "pr-2", "alice")
		w.merge(p)
		w.recordApplyByHand()
		w.noted(p, "prod", "The server cannot confirm this apply")
		w.status(p, "chant/apply", "success", "the server cannot confirm that")
		forgetest.Must(app.AcceptLedger(w.t.Context(), w.serverConfig(), w.served()))
		w.check(w.watch.Sweep(w.t.Context()))
		w.lacks(w.noted(p, "prod", "applied"), "cannot confirm")
		w.lacks(w.repo.Status(p.Head(), "chant/apply").Description, "cannot confirm")
	}},
	"a restored server knows what it wrote without its database": {"only server", []string{`"prod"`}, quorumOfTwo, func(w *world) {
		applied, approved := w.restoreAfterLoss(false)
		w.lacks(w.noted(applied, "prod", "applied"), "cannot confirm")
		if run := w.newestRun(); run.Overtaken == nil || run.Overtaken.Commit != applied.MergeCommit() {
			w.t.Errorf("the restored run is overtaken by %+v", run.Overtaken)
		}
		w.merge(approved)
		w.status(approved, "chant/apply", "success", "applied")
		if run := w.newestRun(); run.Overtaken != nil {
			w.t.Errorf("the new run is overtaken by %+v", run.Overtaken)
		}

		forged := w.propose("a", "fourth")
		w.approves(forged, "pr-4", "alice", "robot-admin")
		w.editLedger("_gates/pr-4.jsonl", func(text string) string { return text[:strings.LastIndex(text, "\n")] })
		w.merge(forged)
		w.status(forged, "chant/apply", "failure", "someone else edited the ledger")
	}},
	"a restored server blames nobody for a lost key": {"only server soak", []string{`"prod"`}, quorumOfTwo, func(w *world) {
		_, approved := w.restoreAfterLoss(true)
		w.merge(approved)
		w.status(approved, "chant/apply", "failure", "the server cannot verify the seal of ledger commit")
		forgetest.Must(app.AcceptLedger(w.t.Context(), w.serverConfig(), w.served()))
		w.check(w.watch.Sweep(w.t.Context()))
		w.approves(approved, "green-", "alice", "robot-admin") // it merged while its approvals could not be verified
		w.status(approved, "chant/apply", "success", "applied")
	}},
	"a freeze from the command line stops nothing else": {"only server soak", []string{`"prod", "applyBy": "root"`}, quorumOfTwo, func(w *world) {
		p := w.propose("a", "second")
		w.approves(p, "pr-1", "alice", "robot-admin")
		c := newCheckout(w)
		gittest.Run(w.t, c.dir, "config", "user.email", "alice@example.com")
		run(c, cli.Freeze, "prod b --reason maintenance --approver alice")
		w.merge(p)
		w.status(p, "chant/apply", "success", "applied")
	}},
	"a tightened rule holds for a waiting merge": {"only server soak", []string{`"prod"`}, noRules, func(w *world) {
		p, open := w.propose("a", "second"), w.propose("b", "second")
		w.approves(p, "pr-1", "alice")
		w.approves(open, "pr-2", "alice")
		w.say(p, remark{"alice", "chant freeze prod --reason wait", counted("")})
		w.merge(p)
		w.status(p, "chant/apply", "pending", "frozen")
		w.restart(rule("minApprovals: 3, blockMerge: true"))
		w.status(open, "chant/plan", "pending", "")
		w.noted(open, "prod", "So far: `alice`")
		w.say(p, remark{"alice", "chant unfreeze prod", counted("")})
		w.approves(p, "green-", "robot-admin")
		w.holds("a", "first")
		w.restart(rule("minApprovals: 2"))
		w.status(p, "chant/apply", "success", "applied")
		w.status(open, "chant/plan", "success", "")
	}},
	"the forge confirms approvals after the database is lost": {"only server soak", []string{`"prod", "approveOnReview": true, "blockMerge": true`}, quorumOfTwo, func(w *world) {
		p := w.propose("a", "second")
		w.approves(p, "pr-1", "alice")
		forgetest.Must(w.forge.As(w.forge.User("robot-admin")).Review(p, "APPROVE", ""))
		w.status(p, "chant/plan", "success", "")
		forgetest.Must(w.repo.Commit("main", map[string]string{"README.md": "Docs.\n"}, w.forge.User("alice")))
		forgetest.Must(p.UpdateBranch(w.forge.User("bob"))) // GitHub moves the review to the new head
		w.status(p, "chant/plan", "success", "")
		forged := w.propose("b", "second")
		w.approves(forged, "pr-2", "alice")
		w.editLedger("_gates/pr-2.jsonl", copyAs("alice", "robot-admin"))
		w.stop()
		w.check(os.RemoveAll(filepath.Join(w.serverDir, "state")))
		w.start()
		w.check(w.watch.Sweep(w.t.Context()))
		w.status(forged, "chant/plan", "pending", "")
		w.noted(forged, "prod", "the forge does not confirm the approval of robot-admin")
		w.merge(p)
		w.status(p, "chant/apply", "success", "applied")
	}},
	"a state does not leave the rule": {"only server soak", []string{`"prod", "components": ["a"]`, `"dev", "gate": "dev", "components": ["b"]`}, quorumOfTwo, func(w *world) {
		first := w.propose("a", "second")
		w.approves(first, "pr-1", "alice", "robot-admin")
		w.merge(first)
		w.status(first, "chant/apply@prod", "success", "applied")
		w.merge(w.redeclare("share", `"components": ["b"]`, `"components": ["a", "b"]`))
		p := w.propose("a", "third")
		const refusal = "is under the server's rule floor in environment prod, and environment dev is not"
		w.noted(p, "prod", refusal)
		w.merge(p)
		w.noted(p, "prod", refusal)
		w.holds("a", "second")
	}},
	"undoing a refused move does not leave the rule": {"only server soak", []string{`"prod", "components": ["a"]`, `"dev", "gate": "dev", "components": ["b"]`}, quorumOfTwo, func(w *world) {
		const file = "chant.workspace.json"
		before := forgetest.Must(w.repo.ReadFile("main", file))
		moved := strings.NewReplacer(`["a"]`, `["none"]`, `["b"]`, `["a", "b"]`).Replace(before)
		move := w.open(w.forge.User("bob"), "move", map[string]string{file: moved})
		w.merge(move)
		other := w.propose("b", "second")
		w.say(other, remark{"alice", w.line(other, "dev", "pr-2"), counted("")})
		w.merge(other)
		w.status(other, "chant/apply@dev", "success", "applied")
		files := root("a", "edited")
		files[file] = before
		back := w.open(w.forge.User("bob"), "back", files)
		w.status(back, "chant/plan@dev", "success", "no root is affected")
		w.merge(back)
		w.status(back, "chant/apply@dev", "success", "nothing")
		w.noted(back, "prod", "waits for 2 approvals")
		w.holds("a", "first")
		w.approves(back, "green-", "alice", "robot-admin")
		w.status(back, "chant/apply@prod", "success", "applied")
		w.holds("a", "edited")
	}},
	"a renamed environment does not leave the rule": {"only server", []string{`"prod"`}, quorumOfTwo, func(w *world) {
		first := w.propose("a", "second")
		w.approves(first, "pr-1", "alice", "robot-admin")
		w.merge(first)
		w.status(first, "chant/apply", "success", "applied")
		rename := w.redeclare("rename", `"prod"`, `"live"`)
		w.noted(rename, "prod", "the states of prod stay under the server's rule floor")
		w.merge(rename)
		p := w.propose("a", "third")
		w.say(p, remark{"alice", w.line(p, "live", "pr-3"), counted("")})
		w.merge(p)
		w.noted(p, "live", "ask the platform team to add live to that rule")
		w.holds("a", "second")
	}},
	"CI cannot apply under a rule": {"only server soak", []string{`"prod"`}, quorumOfTwo, func(w *world) {
		toCI := w.redeclare("ci", `"prod"`, `"prod", "execution": "ci"`)
		w.status(toCI, "chant/plan", "failure", "")
		w.noted(toCI, "prod", "the server's rule floor cannot be enforced in CI")
		w.merge(toCI)
		p := w.propose("a", "second")
		w.status(p, "chant/plan", "failure", "the server's rule floor cannot be enforced in CI")
		w.merge(p)
		w.status(p, "chant/apply", "failure", "cannot be enforced in CI")
		if runs := w.repo.Runs(); len(runs) > 0 {
			w.t.Errorf("%d jobs were started", len(runs))
		}
	}},
	"too few approvers need the operator": {"only server soak", []string{`"prod"`}, quorumOfTwo, func(w *world) {
		onlyAlice := fmt.Sprintf(`"prod", "approvers": [%q]`, w.account("alice"))
		fewer := w.redeclare("fewer", `"prod"`, onlyAlice)
		w.noted(fewer, "prod", "prod needs 2 approvals, but its declaration lists only 1")
		w.merge(fewer)
		p := w.propose("a", "second")
		w.noted(p, "prod", "Ask the platform team to set `warnOnly` on it")
		w.restart(rule("minApprovals: 2, warnOnly: true"))
		more := w.redeclare("more", onlyAlice, `"prod"`)
		w.approves(more, "pr-3", "alice")
		w.merge(more)
		w.status(more, "chant/apply", "success", "")
		w.restart(quorumOfTwo(w))
		w.noted(p, "prod", "Needs 2 from anyone with write permission")
	}},
	"the review rule ignores the repository's authors": {"only server soak", []string{`"prod"`}, func(*world) string { return rule("requireReview: true") }, func(w *world) {
		mapping := w.redeclare("map", `"greenOnMerge"`, `"authors": {"bob@laptop.local": "tool"}, "greenOnMerge"`)
		forgetest.Must(w.forge.As(w.forge.User("alice")).Review(mapping, "APPROVE", w.line(mapping, "prod", "pr-1")))
		w.noted(mapping, "prod", "Approved by")
		w.merge(mapping)
		hidden := forgetest.Person{Name: "Hidden", Email: "bob@laptop.local"}
		forgetest.Must(w.repo.CommitAs("hidden", root("a", "second"), w.forge.User("bob"), hidden, hidden, "Change"))
		p := forgetest.Must(w.repo.OpenPullRequest(w.forge.User("alice"), "hidden", "main", "Change"))
		w.noted(p, "prod", "ask the platform team to map it on the server")
		w.restart(rule(fmt.Sprintf("requireReview: true, authors: {Bob@laptop.local: %q}", w.account("bob"))))
		w.say(p, remark{"bob", w.line(p, "prod", "pr-2"), refused("wrote part of this change")})
	}},
	"a team must approve, and only the rule's people waive": {"only server", []string{`"prod"`}, func(w *world) string {
		w.repo.SetPermission(w.forge.User("carol"), "write")
		return rule(fmt.Sprintf("approvalFrom: [%q], policy: {dir: %q, waivedBy: [%[1]q]}", w.account("Carol"), policyDir(w.t)))
	}, func(w *world) {
		p := w.propose("a", "open")
		waiver := waiveLine.FindString(w.noted(p, "prod", "**Denied** in `a` by policy `server:floor`: it is open"))
		w.say(p, remark{"robot-admin", waiver, refused("carol` can waive a denial")})
		w.approves(p, "pr-1", "alice")
		w.say(p, remark{"carol", waiver, counted("")})
		w.merge(p)
		w.noted(p, "prod", "1 of `@carol`, by rule `server:floor`")
		w.holds("a", "first")
		w.approves(p, "green-", "carol")
		w.status(p, "chant/apply", "success", "applied")
	}},
	"a rule on trial only warns": {"only server soak", []string{`"prod"`}, func(w *world) string {
		return rule(fmt.Sprintf("warnOnly: true, minApprovals: 2, policy: {dir: %q}", policyDir(w.t)))
	}, func(w *world) {
		p, later := w.propose("a", "open"), w.propose("b", "open")
		w.approves(p, "pr-1", "alice")
		w.noted(p, "prod", "the server's rule floor is not enforced yet, and this plan does not meet it. It requires 2 approvals.")
		w.noted(p, "prod", "Once it is enforced, it denies this plan: it is open")
		w.merge(p)
		w.status(p, "chant/apply", "success", "applied")
		w.restart(strings.Replace(w.settings, "warnOnly: true, ", "", 1))
		if body := w.noted(later, "prod", "Change the plan. Nobody can waive this."); waiveLine.MatchString(body) || strings.Contains(body, "chant approve") {
			w.t.Errorf("the note offers a waiver or an approval:\n%s", body)
		}
	}},
}

func quorumOfTwo(*world) string { return rule("minApprovals: 2") }
func noRules(*world) string     { return "" }

func TestCentralRules(t *testing.T) {
	t.Parallel()
	for name, c := range centralCases {
		runCase(t, name, c.hosts, func(t *testing.T, host string) {
			t.Helper()
			w := newWorld(t, host, c.envs, func(_ *world, files map[string]string) {
				if len(c.envs) > 1 { // each environment lists its own components
					files["chant.workspace.json"] = strings.ReplaceAll(files["chant.workspace.json"], `"components": ["a", "b"], `, "")
				}
			})
			w.settings = c.settings(w)
			w.react = server(w)
			c.play(w)
		})
	}
}
