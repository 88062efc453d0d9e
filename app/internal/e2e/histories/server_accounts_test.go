//go:build e2e || soak

package histories

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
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

// typeLines pushes the approve lines of a pull request to the ledger in the outsider's name. The judge gets no consent.
func (w *serverWorld) typeLines(who string, p *serverPull) {
	for _, note := range w.notes(p) {
		words := strings.Fields(note.line())
		if len(words) < len(strings.Fields("chant approve OP GATE --plan DIGEST --sources HASH")) {
			continue
		}
		path := gate.Path("", words[2])
		stored, _ := w.repo.ReadFile(ledger.Branch, path) // the gate may have no file yet
		lines, _ := gate.ParseFile([]byte(stored))
		name := "github@" + strings.TrimPrefix(w.forge.URL(), "http://") + ":" + outsider
		typed := gate.Approval{
			Act:    gate.Act{Op: words[2], Gate: words[3], Env: note.env(), By: name, Origin: gate.OriginForge},
			Digest: forgetest.Must(digest.Parse(words[5])), Sources: words[7],
		}
		at, _ := gate.Stamp(lines, w.forge.Now())
		line := forgetest.Must(gate.NewResolution(typed, lines, at))
		fmt.Fprintf(&w.log, "%s pushes to the ledger: %s\n", who, line.Line())
		forgetest.Must(w.repo.Commit(ledger.Branch, checkout{path: string(gate.AppendLine([]byte(stored), line.Line()))}, w.user(who)))
	}
}

// addPretences has an author try two ways around the review of a merge: a typed approval, and a new login.
func (g *serverGenerator) addPretences() {
	merge := slices.IndexFunc(g.moves, move.isMerge)
	if merge < 0 {
		return
	}
	pull := g.moves[merge].pull
	author := g.moves[slices.IndexFunc(g.moves, func(m move) bool { return m.pull == pull })].who
	after := []move{{who: author, act: typesLine, pull: pull}, {who: author, act: isRenamed}, {who: author, act: postsLine, pull: pull}}
	g.moves = slices.Insert(g.moves, merge+1, after...)
}
