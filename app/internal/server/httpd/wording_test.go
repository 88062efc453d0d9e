package httpd

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

func TestPagesDropAdviceForAShell(t *testing.T) {
	t.Parallel()
	d, err := digest.Parse("jcs1-sha256:" + strings.Repeat("ab", 32))
	must(t, err)
	line := report.Line{Op: "green-1", Gate: "pr-apply", Digest: d, Sources: d.String(), Env: "prod"}
	unrecorded := gate.Approvers{Review: &gate.ReviewRule{Unrecorded: []string{"abc"}}}.Check("github:alice").Message
	_, closed := report.WhyClosed(gate.Verdict{Reason: gate.Reason{Code: gate.CodeUnrecorded, Message: unrecorded}})
	denial := gate.Need{Member: "db", Rule: "cost", Count: 1, Finding: "0123456789abcdef", Denied: true, Message: "too costly; ask"}
	for message, want := range map[string]string{
		"Nothing was applied." + line.Advice() + " The rest.": "Nothing was applied. The rest.",
		line.PlanChanged(d): report.PlanChangedReason(d, d),
		report.Line{Op: "green-1", Gate: "g", Digest: d, Sign: true}.NotCovered(cover.Report{}): report.NotCoveredReason(cover.Report{}),
		denial.String(): "policy cost denies db: too costly; ask",
		gate.Need{Rule: "cost", Count: 1, Finding: denial.Finding}.String(): "the change to rule cost needs the approval of 1 of the environment's approvers",
		"db is frozen by x (\"incident\"), until `chant unfreeze prod db`.": "db is frozen by x (\"incident\").",
		closed: "No approval counts yet, so nothing was applied: no merge record says who wrote abc, so any approver could be an author.",
	} {
		if got := (wording{}).text(message); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestOnlyAccountsOfTheSameForgeGetPlainNames(t *testing.T) {
	t.Parallel()
	w := wording{Kind: engine.Forgejo, Host: "git.test"}
	const others = " github:lead forgejo@git.test:3000:lead forgejo@git.test.example:lead https://git.test/a"
	if got := w.text(`frozen by forgejo@git.test:lead: "x", forgejo@git.test:@acme/sre or forgejo@git.test:a.b.` + others); got != `frozen by lead: "x", acme/sre or a.b.`+others {
		t.Error(got)
	}
	if got := w.output("cancelled by forgejo@git.test:lead. Error: forgejo@git.test:value"); got != "cancelled by lead. Error: forgejo@git.test:value" {
		t.Error(got)
	}
}
