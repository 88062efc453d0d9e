package guards

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
)

// waitingAuthors is a ledger record of who wrote the code that waits at a deployment's gate, whose op names no commit to
// take the authors from. It lets `chant approve` refuse an author early; gate decisions never read it. It shares a file
// with [WaitingPlan], whose readers skip it.
type waitingAuthors struct {
	Op      string   `json:"op"`
	Gate    string   `json:"gate"`
	Env     string   `json:"env"`
	Authors []string `json:"authors"`
}

// WaitingAuthors returns the people who wrote everything that last waited at q's gate with q's digest.
func WaitingAuthors(snap *ledger.Snapshot, prefix string, q gate.Query) (authors []string, _ error) {
	data, _, err := snap.Read(waitingPath(prefix, q.Digest))
	for line := range strings.Lines(string(data)) {
		var w waitingAuthors
		if json.Unmarshal([]byte(line), &w) != nil || w.Authors == nil {
			continue
		}
		if w.Op == q.Op && w.Gate == q.Gate && w.Env == q.Env {
			authors = w.Authors
		}
	}
	return authors, err
}

// appendAuthors adds a waitingAuthors record to files, unless the ledger already lists the same authors.
func (q Question) appendAuthors(files []ledger.File, snap *ledger.Snapshot, prefix string) ([]ledger.File, error) {
	authors := []string{}
	for _, who := range q.review.Authors {
		if !q.review.MayReview(who, gate.CodeAuthor) {
			authors = append(authors, who)
		}
	}
	known, err := WaitingAuthors(snap, prefix, q.Query)
	if err != nil || slices.Equal(known, authors) {
		return files, err
	}
	line, err := json.Marshal(waitingAuthors{Op: q.Query.Op, Gate: q.Query.Gate, Env: q.Query.Env, Authors: authors})
	return append(files, ledger.File{Path: waitingPath(prefix, q.Query.Digest), Content: line, Append: true}), err
}
