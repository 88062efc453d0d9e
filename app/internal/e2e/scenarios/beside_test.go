//go:build e2e || soak

package scenarios_test

import (
	"strings"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgetest"
)

const inCI = `, "execution": "ci"`

// besideTheServer has other writers of the server's ledger.
var besideTheServer = []scenario{
	{"promote works beside the server", "only server", []string{byRoot}, nil, func(w *world) {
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
	}},
	{"records from CI wait for the operator", "only server", []string{`"prod"` + inCI}, nil, func(w *world) {
		// The freeze creates the ledger.
		w.say(w.propose("b", "second"), remark{"alice", "chant freeze prod b --reason wait", counted("")})
		applied := record.Apply{Env: "prod", Base: w.head(), Commit: w.head(), Via: record.ViaNothing, Timestamp: "2020-01-01T00:00:00.000Z"}
		files := map[string]string{record.GreenApplyPath("", "prod"): string(applied.JSON())}
		byJob := forgetest.Must(w.repo.Commit(ledgerBranch, files, w.forge.User("robot")))

		const file = "chant.workspace.json"
		moved := strings.Replace(forgetest.Must(w.repo.ReadFile("main", file)), inCI, "", 1)
		forgetest.Must(w.repo.Commit("main", map[string]string{file: moved}, w.forge.User("robot-admin")))
		p := w.approved("a", "second")
		w.merge(p)
		w.noted(p, "prod", byJob[:12])
		w.holds("a", "first")

		forgetest.Must(app.AcceptLedger(w.t.Context(), w.serverConfig(), w.served()))
		w.sweep()
		w.await("the end of the warning", func() bool { return !strings.Contains(w.noted(p, "prod", ""), byJob[:12]) })
	}},
}
