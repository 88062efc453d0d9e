package scenarios_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestPromoteWorksBesideTheServer(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "server", []string{`"prod", "applyBy": "root"`}, nil)
	w.react = server(w)
	w.ship("prod", "a", "second")
	p := w.propose("a", "third")
	w.merge(p)
	w.line(p, "prod", "green-")

	c := newCheckout(w)
	run(c, cli.Promote, "--release --to prod"+c.planner)
	w.holds("a", "third")
	w.sweep()
	w.status(p, "chant/apply", "success", "")
	w.ship("prod", "b", "second")
	w.holds("b", "second")
}

func TestRecordsFromCIWaitForTheOperator(t *testing.T) {
	t.Parallel()
	const inCI = `, "execution": "ci"`
	w := newWorld(t, "server", []string{`"prod"` + inCI}, nil)
	w.react = server(w)
	applied := record.Apply{Env: "prod", Base: w.head(), Commit: w.head(), Via: record.ViaNothing, Timestamp: "2020-01-01T00:00:00.000Z"}
	w.say(w.propose("b", "second"), remark{"alice", "chant freeze prod b --reason wait", counted("")}) // which starts the ledger
	byJob := forgetest.Must(w.repo.Commit(ledgerBranch, map[string]string{record.GreenApplyPath("", "prod"): string(applied.JSON())}, w.forge.User("robot")))

	const file = "chant.workspace.json"
	moved := strings.Replace(forgetest.Must(w.repo.ReadFile("main", file)), inCI, "", 1)
	forgetest.Must(w.repo.Commit("main", map[string]string{file: moved}, w.forge.User("robot-admin")))
	p := w.propose("a", "second")
	w.approve(p, "prod", "pr-")
	w.merge(p)
	w.noted(p, "prod", byJob[:12])
	w.holds("a", "first")

	forgetest.Must(app.AcceptLedger(t.Context(), w.serverConfig(), w.served()))
	w.sweep()
	w.await("the end of the warning", func() bool { return !strings.Contains(w.noted(p, "prod", ""), byJob[:12]) })
}
