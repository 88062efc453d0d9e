//go:build e2e || soak

package scenarios_test

import (
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/forges/forgetest"
)

const (
	noPublic = `"policies": [{"name": "private", "command": "sh policy/check.sh", "files": ["policy"], "owners": ["FORGE:sec"]}],`
	byTeams  = `"owners": [{"name": "teams", "codeowners": "CODEOWNERS"}],`
	checkSh  = `! grep -o '"constant_value":"public[^"]*"' "$PLAN_JSON"`
)

var ruleScenarios = []struct {
	name, hosts, env, rules string
	play                    func(w *world)
}{
	{"two teams", "server", `"approvers": ["FORGE:alice"]`, byTeams, func(w *world) {
		files := root("a", "second")
		maps.Copy(files, root("b", "second"))
		p := w.open(w.forge.User("bob"), "both", files)
		line := w.line(p, "prod", "pr-1")
		w.say(p, remark{"bob", line, refused("")}, remark{"alice", line, counted("")}, remark{"dba", line, counted("")})
		w.noted(p, "prod", "waits for approval from `@sec`\n")
		forgetest.Must(w.repo.Commit("both", root("b", "third"), w.forge.User("bob")))
		w.pushed(p)
		line = w.line(p, "prod", "pr-1")
		w.say(p, remark{"alice", line, counted("")}, remark{"sec", line, counted("")})
		w.noted(p, "prod", ": approved by `alice`, `dba`, `sec`")
		w.merge(p)
		w.status(p, "chant/apply", "success", "applied")
		w.holds("b", "third")
		w.audited("dba for rule teams of a (if they had its team", "sec for rule teams of b, ")
	}},
	{"names that do not exist", "only server", `"approvers": ["FORGE:alice", "FORGE:alcie"]`, `"owners": [{"name": "db", "approvers": ["FORGE:@acme/dbs"]}],`, func(w *world) {
		const noTeam = "Warning: the team `acme/dbs` does not exist"
		p := w.propose("a", "second")
		w.lacks(w.noted(p, "prod", "Warning: the account alcie does not exist"), "account alice")
		w.say(p, remark{"alice", w.line(p, "prod", "pr-1"), counted("")})
		w.noted(p, "prod", noTeam)
		w.merge(p)
		w.noted(p, "prod", "\nchant approve green-")
		w.noted(p, "prod", noTeam)
		for _, c := range w.repo.Comments(p.Number) {
			w.lacks(c.Body, "@acme/dbs:", "@alcie:")
		}
		w.forge.Team("acme", "dbs").Add(w.forge.User("dba"))
		w.lacks(w.noted(w.propose("b", "second"), "prod", "`@acme/dbs`"), noTeam)
		declared := forgetest.Must(w.repo.ReadFile("main", "chant.workspace.json"))
		misspelt := strings.Replace(declared, `"owners": [`, `"owners": [{"name": "teams", "codeowners": "OWNERS"}, `, 1)
		adds := w.open(w.forge.User("bob"), "owners", map[string]string{"chant.workspace.json": misspelt, "OWNERS": "/roots/ @sce\n"})
		w.noted(adds, "prod", "Warning: the account sce does not exist")
	}},
	{"a later merge does not stand in for a file owner", "job", `"applyBy": "root"`, byTeams, func(w *world) {
		p := w.withSizes("second", "1")
		w.noted(p, "prod", "1 of `@sec`, by rule `teams of roots/a/prod.tfvars`")
		w.say(p, remark{"dba", w.line(p, "prod", "pr-1"), counted("")})
		w.merge(p)
		later := w.propose("a", "third") // its plan shows the first change too
		w.say(later, remark{"dba", w.line(later, "prod", "pr-2"), counted("")})
		w.noted(later, "prod", ": approved by `dba`")
		w.noted(later, "prod", "#1 still needs 1 of `@sec` for `a`")
		w.noted(later, "prod", "**Next:** Have the owners named below approve")
		w.merge(later)
		line := w.line(p, "prod", "green-"+forgetest.Must(w.repo.Head("main"))[:12])
		w.say(p, remark{"dba", line, counted("")})
		w.holds("a", "first")
		w.say(p, remark{"sec", line, counted("")})
		w.status(later, "chant/apply", "success", "applied")
		w.holds("a", "third")
		w.audited("sec for rule teams of roots/a/prod.tfvars")
	}},
	{"an empty plan does not stand in for a file owner", "soak", `"applyBy": "root"`, byTeams, func(w *world) {
		early := w.propose("a", "second") // approved before the owned file changes
		w.say(early, remark{"dba", w.line(early, "prod", "pr-1"), counted("")})
		idle := w.open(w.forge.User("bob"), "idle", map[string]string{"roots/a/prod.tfvars": "size = 1"})
		w.merge(idle)
		w.status(idle, "chant/apply", "success", "")
		w.noted(w.propose("a", "third"), "prod", "1 of `@sec`, by rule `teams of roots/a/prod.tfvars`")
		w.merge(early)
		line := w.line(early, "prod", "green-"+forgetest.Must(w.repo.Head("main"))[:12])
		w.say(early, remark{"dba", line, counted("")})
		w.holds("a", "first")
		w.say(early, remark{"sec", line, counted("")})
		w.status(early, "chant/apply", "success", "applied")
		w.holds("a", "second")
	}},
	{"a file owner approves only the merge that changed it", "soak", `"applyBy": "environment"`, byTeams, func(w *world) {
		blocker := w.propose("b", "second")
		w.merge(blocker)
		p := w.withSizes("second", "1")
		line := w.line(p, "prod", "pr-2")
		w.say(p, remark{"dba", line, counted("")}, remark{"sec", line, counted("")})
		w.merge(p)
		w.holds("a", "first")
		files := root("a", "third")
		maps.Copy(files, root("b", "first"))
		later := w.open(w.forge.User("bob"), "later", files)
		w.say(later, remark{"dba", w.line(later, "prod", "pr-3"), counted("")})
		w.merge(later)
		w.status(later, "chant/apply", "success", "applied")
		w.holds("a", "third")
		w.audited("dba for rule teams of a")
	}},
	{"a file keeps its owner until they give it up", "soak", `"applyBy": "root"`, byTeams, func(w *world) {
		p := w.withSizes("second", "1")
		line := w.line(p, "prod", "pr-1")
		w.say(p, remark{"dba", line, counted("")}, remark{"sec", line, counted("")})
		w.merge(p)
		w.status(p, "chant/apply", "success", "applied: 1 root")
		w.holds("a", "second")
		drop := w.open(w.forge.User("bob"), "drop", map[string]string{"CODEOWNERS": "/roots/ @sec\n/roots/a/ @acme/data\n"})
		w.noted(drop, "prod", "1 of `@sec` for the change to rule `teams of *.tfvars`")
		w.merge(drop)
		w.noted(w.withSizes("third", "2"), "prod", "1 of `@sec`, by rule `teams of roots/a/prod.tfvars`")
	}},
	{"a denial and its waiver", "job", `"applyBy": "root"`, noPublic, func(w *world) {
		p, other := w.propose("a", "public"), w.propose("b", "public")
		waiver := w.waiver(p, "pr-1")
		w.say(p, remark{"alice", w.line(p, "prod", "pr-1"), counted("")}, remark{"alice", waiver, refused("only")})
		w.noted(p, "prod", ": denied by policy `private`")
		w.say(p, remark{"sec", waiver, counted("Waived")})
		w.noted(p, "prod", ": approved by `alice`\n")
		w.say(other, remark{"sec", w.line(other, "prod", "pr-2"), counted("")})
		w.merge(p, other)
		w.status(p, "chant/apply", "success", "applied")
		w.noted(other, "prod", "green-"+forgetest.Must(w.repo.Head("main"))[:12])
		w.say(other, remark{"alice", w.line(other, "prod", "green-"), counted("")})
		w.holds("b", "first")
		w.say(other, remark{"sec", w.waiver(other, "green-"), counted("")})
		w.status(other, "chant/apply", "success", "applied")
		w.holds("b", "public")
		w.audited(`sec waived "a: its command exited with 1"`, `sec waived "b: `)
	}},
	{"a waiver outlasts other roots and commits", "soak", `"applyBy": "root"`, noPublic, func(w *world) {
		p, other := w.propose("a", "public"), w.propose("b", "public")
		w.say(other, remark{"alice", w.line(other, "prod", "pr-2"), counted("")})
		w.merge(p)
		w.say(p, remark{"sec", w.waiver(p, "green-"), counted("")})
		w.merge(other)
		w.noted(other, "prod", ": denied by policy `private` for `b`\n")
		w.noted(other, "prod", "have the denial waived and the plan approved")
		line := w.line(p, "prod", "green-"+forgetest.Must(w.repo.Head("main"))[:12])
		w.noted(p, "prod", "**denied and waived** in `a`")
		w.say(p, remark{"alice", line, counted("")})
		w.status(p, "chant/apply", "success", "applied")
		w.holds("a", "public")
		w.say(other, remark{"sec", w.waiver(other, "green-"), counted("")})
		if note := w.noted(other, "prod", "the approval of its pull request does not count"); strings.Contains(note, "chant waive") {
			w.t.Errorf("the note asks for the waiver again:\n%s", note)
		}
		w.holds("b", "first")
		w.audited(`sec waived "a: `)
	}},
	{"a waiver outlasts an unapproved merge", "soak", `"applyBy": "root"`, noPublic, func(w *world) {
		earlier := w.propose("b", "second")
		w.merge(earlier)
		p := w.propose("a", "public") // its plan shows b too, until that applies
		w.say(p, remark{"sec", w.waiver(p, "pr-2"), counted("Waived")})
		w.say(earlier, remark{"alice", w.line(earlier, "prod", "green-"), counted("")})
		w.holds("b", "second")
		w.merge(p)
		line := w.line(p, "prod", "green-")
		if again := w.waiver(p, "green-"); again != "" {
			w.t.Errorf("the note asks for %s", again)
		}
		w.say(p, remark{"alice", line, counted("")})
		w.holds("a", "public")
		w.audited(`sec waived "a: `)
	}},
	{"a revoked waiver does not", "job", `"applyBy": "root"`, noPublic, func(w *world) {
		p := w.propose("a", "public")
		w.say(p, remark{"sec", w.waiver(p, "pr-1"), counted("Waived")})
		w.say(p, remark{"sec", "chant revoke", counted("")})
		w.merge(p)
		w.say(p, remark{"alice", w.line(p, "prod", "green-"), counted("")})
		w.noted(p, "prod", "\nchant waive ")
		w.noted(p, "prod", "have the denial waived as shown")
		w.noted(p, "prod", "It needs only what is listed below.")
		w.holds("a", "first")
	}},
	{"an owner who approves after the merge is named", "soak", `"applyBy": "root", "approvers": ["FORGE:alice"]`, byTeams, func(w *world) {
		p := w.propose("a", "second")
		w.merge(p)
		w.say(p, remark{"dba", w.line(p, "prod", "green-"), counted("")})
		other := w.propose("b", "second")
		w.merge(other)
		w.say(other, remark{"sec", w.line(other, "prod", "green-"), counted("")})
		w.say(other, remark{"alice", w.line(other, "prod", "green-"), counted("")})
		w.status(other, "chant/apply", "success", "applied")
		w.say(p, remark{"alice", w.line(p, "prod", "green-"), counted("")})
		w.noted(p, "prod", ": applied, approved by `alice`, `dba`")
		w.explained("a", "#1 alice dba")
		w.explained("b", "#2 alice sec")
		w.audited("dba for rule teams of a")
	}},
	{"a policy holds until its owner approves the change", "poller", `"minApprovals": 0`, noPublic, func(w *world) {
		bob := w.forge.User("bob")
		weaken := w.open(bob, "weaken", map[string]string{"policy/check.sh": "no-such-program"})
		w.say(weaken, remark{"alice", w.line(weaken, "prod", "pr-1"), counted("")})
		w.noted(weaken, "prod", "for the change to rule `private`")
		w.merge(weaken)
		w.noted(weaken, "prod", "nothing to apply")
		p := w.propose("a", "public")
		w.noted(p, "prod", "policy private could not check root a")

		repair := w.open(bob, "repair", map[string]string{"policy/check.sh": "echo all is well"})
		w.say(repair, remark{"sec", w.line(repair, "prod", "pr-3"), counted("")})
		w.merge(repair)
		w.react(pushed, p)
		w.say(p, remark{"alice", "chant plan", planAgain[w.host]})
		w.noted(p, "prod", ": merging approves this plan")
		w.merge(p)
		w.status(p, "chant/apply", "success", "applied")
		w.holds("a", "public")
		w.audited("nobody approved")
	}},
	{"a merge approves only what its note showed", "job", `"minApprovals": 0`, "", func(w *world) {
		p := w.propose("a", "second")
		w.noted(p, "prod", ": merging approves this plan")
		w.check(os.WriteFile(w.state("a"), []byte(`"drifted"`), 0o600))
		w.merge(p)
		line := w.line(p, "prod", "green-")
		w.holds("a", "drifted")
		w.say(p, remark{"alice", line, counted("")})
		w.status(p, "chant/apply", "success", "applied")
	}},
	{"rules removed by a direct push", "soak", `"minApprovals": 2`, noPublic, func(w *world) {
		first := w.open(w.forge.User("bob"), "first", map[string]string{"README.md": "hello"})
		w.merge(first)
		w.status(first, "chant/apply", "success", "nothing to apply")
		weak := strings.Replace(forgetest.Must(w.repo.ReadFile("main", "chant.workspace.json")), `"minApprovals": 2`, `"minApprovals": 0`, 1)
		weak = regexp.MustCompile(`"policies": .*?\}\],`).ReplaceAllString(weak, "")
		forgetest.Must(w.repo.Commit("main", map[string]string{"chant.workspace.json": weak}, w.forge.User("bob")))
		w.forge.Advance(time.Minute)
		w.react(merged, nil)
		p := w.propose("a", "public")
		w.noted(p, "prod", ": denied by policy `private`")
		w.noted(p, "prod", "2 of the environment's approvers, by rule `minApprovals`")

		accept := w.open(w.forge.User("bob"), "accept", map[string]string{"chant.workspace.json": weak + "\n"})
		line := w.line(accept, "prod", "pr-3")
		finding := regexp.MustCompile("`private`. If .*`waive (\\w+)`").FindStringSubmatch(w.noted(accept, "prod", "an administrator"))[1]
		override := strings.Replace(line, "approve", "waive "+finding, 1)
		w.say(accept, remark{"alice", line, counted("")}, remark{"dba", line, counted("")}, remark{"alice", override, refused("administrator")}, remark{"robot-admin", override, counted("")})
		w.merge(accept)
		w.noted(w.propose("b", "public"), "prod", ": merging approves this plan")
	}},
	{"approvers replaced without an approval", "soak", `"approvers": ["FORGE:alice"]`, "", func(w *world) {
		replaced := strings.Replace(forgetest.Must(w.repo.ReadFile("main", "chant.workspace.json")), ":alice", ":dba", 1)
		w.merge(w.open(w.forge.User("bob"), "replace", map[string]string{"chant.workspace.json": replaced}))
		p := w.propose("a", "second")
		w.noted(p, "prod", "No one can approve: `approvers` was changed")
		w.merge(p)
		w.status(p, "chant/apply", "pending", "")
		w.noted(p, "prod", "No one can approve: `approvers` was changed")

		accept := w.open(w.forge.User("bob"), "accept", map[string]string{"chant.workspace.json": replaced + "\n"})
		waive := regexp.MustCompile(`(?m)^chant waive .*`).FindString(w.noted(accept, "prod", "\nchant waive "))
		approve := regexp.MustCompile(`waive \w+`).ReplaceAllString(waive, "approve")
		w.say(accept, remark{"alice", approve, refused("Revert that change")}, remark{"dba", approve, refused("Revert that change")}, remark{"robot-admin", waive, counted("")})
		w.merge(accept)
		w.say(p, remark{"dba", w.line(p, "prod", "green-"), counted("")})
		w.status(p, "chant/apply", "success", "applied")
		w.holds("a", "second")
	}},
}

func TestRules(t *testing.T) {
	t.Parallel()
	for _, s := range ruleScenarios {
		runCase(t, s.name, s.hosts, func(t *testing.T, host string) {
			t.Helper()
			w := newWorld(t, host, []string{`"prod", ` + s.env}, func(w *world, files map[string]string) {
				declared := strings.Replace(files["chant.workspace.json"], `"envs"`, s.rules+`"envs"`, 1)
				files["chant.workspace.json"] = strings.ReplaceAll(declared, "FORGE", strings.Replace(w.forge.URL(), "http://", "github@", 1))
				files["CODEOWNERS"], files["policy/check.sh"] = "/roots/ @sec\n/roots/a/ @acme/data\n*.tfvars @sec\n", checkSh
			})
			w.repo.SetPermission(w.forge.User("sec"), "write")
			w.repo.SetPermission(w.forge.User("dba"), "write")
			w.forge.Team("acme", "data").Add(w.forge.User("dba"))
			w.react = hosts[host](w)
			s.play(w)
		})
	}
}

// withSizes proposes a change to root a and to a file of it that has another owner.
func (w *world) withSizes(value, size string) *forgetest.Pull {
	files := root("a", value)
	files["roots/a/prod.tfvars"] = "size = " + size
	return w.open(w.forge.User("bob"), "size-"+size, files)
}

func (w *world) waiver(p *forgetest.Pull, op string) string {
	w.t.Helper()
	return regexp.MustCompile(`(?m)^chant waive .*`).FindString(w.noted(p, "prod", "\nchant approve "+op))
}

// explained checks the pull requests and the approvers that chant why names for a root's last change.
func (w *world) explained(root, want string) {
	w.t.Helper()
	var out strings.Builder
	h := newCheckout(w).cliHost()
	h.Stdout = &out
	w.check(cli.Why(w.t.Context(), h, cli.WhyOptions{Address: "terraform_data.service", Root: root}))
	names := regexp.MustCompile(`#\d+|\b(alice|bob|dba|sec)\b`).FindAllString(strings.Split(out.String(), "\n")[1], -1)
	if strings.Join(names, " ") != want {
		w.t.Errorf("want %s for %s:\n%s", want, root, &out)
	}
}

// audited requires an audit without gaps that contains the texts.
func (w *world) audited(texts ...string) {
	w.t.Helper()
	var out strings.Builder
	h := newCheckout(w).cliHost()
	h.Stdout = &out
	err := cli.Audit(w.t.Context(), h, cli.AuditOptions{})
	for _, text := range texts {
		if err != nil || !strings.Contains(out.String(), text) {
			w.t.Fatalf("want %q in the audit: %v\n%s", text, err, &out)
		}
	}
}
