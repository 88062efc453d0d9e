//go:build e2e || soak

package histories

import (
	"fmt"
	"strings"
	"time"

	"github.com/chant-bot/chant/forges/forgetest"
)

// user returns a person's account, whatever its login is now.
func (w *serverWorld) user(who string) *forgetest.User {
	if w.accounts[who] == nil {
		w.accounts[who] = w.forge.User(who)
	}
	return w.accounts[who]
}

// rename tells the judge nothing, because it must change nothing.
func (w *serverWorld) rename(who string) {
	account := w.user(who)
	w.forge.RenameUser(account, account.Login+"-renamed")
}

// disable takes an account off the forge. No later step may be by that person.
func (w *serverWorld) disable(who string) {
	w.forge.DeleteUser(w.user(who))
	for _, c := range w.judge.consents {
		c.disabled = c.disabled || c.by == who
	}
}

// typedLine is an approval on the ledger that claims to come from the forge.
const typedLine = `{"version":1,"op":%q,"gate":%q,"environment":%q,"planDigest":%q,"sources":%q,"resolvedBy":%q,"timestamp":%q,` +
	`"origin":"forge","approver":{"kind":"human"}}`

// typeLines pushes forged approvals of a pull request to the ledger, in the outsider's name. The judge does not count
// them.
func (w *serverWorld) typeLines(who string, p *serverPull) {
	const ledger = "chant/lifecycle"
	name := "github@" + strings.TrimPrefix(w.forge.URL(), "http://") + ":" + outsider
	for _, note := range w.notes(p) {
		var op, gate, plan, sources string
		if _, err := fmt.Sscanf(note.line(), "chant approve %s %s --plan %s --sources %s", &op, &gate, &plan, &sources); err != nil {
			continue
		}
		now := time.Now().UTC().Format("2006-01-02T15:04:05.000Z")
		line := fmt.Sprintf(typedLine, op, gate, note.env(), plan, sources, name, now)
		path := "_gates/" + op + ".jsonl"
		stored, _ := w.repo.ReadFile(ledger, path) // the gate may have no file yet
		fmt.Fprintf(&w.log, "%s pushes to the ledger: %s\n", who, line)
		forgetest.Must(w.repo.Commit(ledger, checkout{path: strings.TrimSpace(stored + "\n" + line)}, w.user(who)))
	}
}
