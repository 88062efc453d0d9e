//go:build e2e || soak

package app_test

import (
	"database/sql"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/forges/forgetest"
)

// checkRules runs chant rules check beside the server, and fails if that changes a ref or a comment.
func (w *world) checkRules(proposal string, want ...string) string {
	w.t.Helper()
	file := filepath.Join(w.Dir, "proposed.yaml")
	must(w.t)(nil, os.WriteFile(file, []byte(proposal), 0o600))
	c := forgetest.Must(config.Load(config.ServerSource{Source: config.Source{Path: w.configFile()}}))
	state := func() string {
		return string(forgetest.Must(exec.CommandContext(w.ctx, "git", "-C", w.Repo.Dir(), "for-each-ref").Output())) + w.notes()
	}
	w.idle()
	before := state()
	report, err := app.CheckRules(w.ctx, c, config.ServerSource{Source: config.Source{Path: file}})
	text := report.Text()
	if err != nil {
		text = err.Error()
	}
	rest := strings.Join(strings.Fields(text), " ")
	for _, part := range want {
		var found bool
		if _, rest, found = strings.Cut(rest, part); !found {
			w.t.Fatalf("%q is missing or out of order in:\n%s", part, text)
		}
	}
	if after := state(); after != before {
		w.t.Errorf("the check changed\n%s\nto\n%s", before, after)
	}
	return text
}

func (w *world) configFile() string { return filepath.Join(w.Dir, "current.yaml") }

// serveWith adds settings to the configuration, which serves a pattern and a repository that does not exist.
func (w *world) serveWith(settings string) (stop func()) {
	return w.serveTuned(tuning{text: func(text string) string {
		text = strings.Replace(text, "[acme/infra]", "[acme/*, acme/absent]", 1) + settings
		must(w.t)(nil, os.WriteFile(w.configFile(), []byte(text), 0o600))
		return text
	}})
}

func TestRulesCheckListsWhatProposedRulesAffect(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	stop := w.serveWith("")
	defer func() { stop() }()
	merged := w.propose("wider", "app", "listens in", "serves")
	must(t)(w.Forge.As(w.Alice).Comment(merged, w.approveLineOf(merged, "pr-1")))
	w.await("the approval in the note", func() bool { return strings.Contains(w.notes(), "Approved by") })
	must(t)(forgetest.Must(w.Forge.CreateRepo("acme", "web")).Commit("main", map[string]string{"chant.workspace.json": `{"name": "web", "schema": 1, "x-bot": {
		"envs": [{"name": "dev", "gate": "dev"}, {"name": "prod", "execution": "ci", "approvers": ["github:alice"]}]}}`}, w.Bob))

	const two = "rules: [{name: floor, contact: ops, envs: [prod], minApprovals: 2, warnOnly: true}]\n"
	text := w.checkRules(two,
		"acme/absent NOT READ", "acme/infra prod (branch main) rule floor (only warns; shown as if it were enforced) would require 2 approvals",
		"open #1: Change app is approved now, but would lack: 1 of 2 approvals (so far alice)",
		"acme/web prod", "COULD NOT APPLY: prod runs in CI", "COULD NOT APPLY: prod needs 2 approvals, but its declaration lists only 1")
	if strings.Contains(text, "dev") {
		t.Errorf("no rule selects dev:\n%s", text)
	}
	w.checkRules("rules: []", "would change no environment")
	w.checkRules(strings.Replace(two, "[prod]", "[production]", 1), "WARNING: rule floor selects no environment")
	w.Forge.Faults.Forbid(forgetest.Match{Path: "/teams/"}, "Resource not accessible by integration", 0)
	team := strings.Replace(two, "minApprovals: 2", `approvalFrom: ["github@`+strings.TrimPrefix(w.Forge.URL(), "http://")+`:@acme/security"]`, 1)
	w.checkRules(team, "acme/infra", "COULD NOT APPLY: chant cannot see the members of the team acme/security", "Fix: give chant's account members:read")
	w.Forge.Faults.Clear()
	w.checkRules(team, "acme/infra", "COULD NOT APPLY: the team acme/security does not exist", "Fix: correct or remove the name in the server's rule floor")
	withAlice := strings.Replace(team, `security"`, `security", "github@`+strings.TrimPrefix(w.Forge.URL(), "http://")+`:alice"`, 1)
	w.checkRules(withAlice, "acme/infra", "WARNING: the team acme/security does not exist")
	db := forgetest.Must(sql.Open("sqlite", "file:"+w.watch.Database+"?mode=ro&_pragma=busy_timeout(60000)"))
	defer db.Close()
	var scans int
	if err := db.QueryRowContext(w.ctx, "SELECT count(*) FROM settings WHERE name LIKE 'ledger accepted %'").Scan(&scans); err != nil || scans > 0 {
		t.Errorf("the check started %d scans: %v", scans, err)
	}

	// An approval from after the first enforced rule counts only with its seal.
	stop()
	whole := string(forgetest.Must(os.ReadFile(w.configFile())))
	stop = w.serveWith("rules: [{name: floor, contact: ops, repositories: [acme/infra], minApprovals: 1}]\n")
	w.sweep()
	open := w.propose("again", "app", "listens in", "answers in")
	must(t)(w.Forge.As(w.Alice).Comment(open, w.approveLineOf(open, "pr-2")))
	w.await("both approvals", func() bool { return strings.Count(w.notes(), "Approved by") == 2 })
	w.checkRules(whole+strings.Replace(two, ", warnOnly: true", "", 1),
		"acme/infra prod (branch main) rule floor would require 2 approvals open #1",
		"open #2: Change app is approved now, but would lack: 1 of 2 approvals (so far alice)")

	must(t)(merged.Merge("merge", w.Alice))
	w.awaitStatus(merged.Head(), "chant/apply", "pending", "waits for the checks")
	w.checkRules("rules: []", "acme/infra", "would no longer require an approval", "merged #1: Change app has not applied")
}
