package simulation

import (
	"fmt"
	"maps"
	"time"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/rootstate"
)

// approval is an approved plan as the code under test sees it. Only the test's checks may read valid.
type approval struct {
	cover.Merge

	valid bool
	// lookup and cloud are copies of the world's fields, from when the plan was made.
	lookup int
	cloud  map[string]values
}

const gateName = "pr-apply"

// gateDigest is used for every approval, so that the gate records of two environments differ only in the environment.
var gateDigest, _ = digest.Of("plan", digest.StringOf(gateName))

func (w *world) writeApproval(e *environment, op string) {
	a := gate.Approval{Act: gate.Act{Op: op, Gate: gateName, Env: e.Name, By: "github:bob"}, Digest: gateDigest}
	if line, err := gate.NewResolution(a, w.lines[op], w.now); err == nil {
		w.write(op, line)
	}
}

// write appends a line, sometimes with the timestamp of a tool whose clock is wrong.
func (w *world) write(op string, line gate.Record) {
	if w.unlucky(8) {
		line.Timestamp = gate.Timestamp(w.now.Add(time.Duration(w.rand.IntN(3)-1) * 30 * time.Minute))
	}
	w.lines[op] = append(w.lines[op], line)
}

func (w *world) isOpen(e *environment, op string) bool {
	return gate.Evaluate(w.lines[op], gate.Query{Op: op, Gate: gateName, Env: e.Name, Digest: gateDigest, Now: w.now}).Satisfied
}

func (w *world) addApproval(e *environment, m cover.Merge, valid bool) {
	w.note(fmt.Sprintf("approved in %s at %s: %v", e.Name, m.Commit, m.Sources))
	m.Timestamp = gate.Timestamp(w.now)
	cloud := map[string]values{}
	for _, root := range e.roots {
		cloud[root] = maps.Clone(w.cloud[root])
	}
	e.approvals = append(e.approvals, &approval{m, valid, w.lookup, cloud})
}

func (w *world) approveGate(e *environment, roots ...string) {
	op := fmt.Sprint("green-", len(w.log))
	if w.writeApproval(e, op); w.isOpen(e, op) {
		w.addApproval(e, cover.Merge{AtGate: true, Op: op, Commit: w.tip().id, OnTopOf: w.line(), Side: w.plan(w.tip().files, roots)}, true)
	}
}

func (w *world) revoke(e *environment) {
	n := len(e.approvals)
	if n == 0 {
		return
	}
	m := e.approvals[n-1-w.rand.IntN(min(n, 3))]
	line, err := gate.NewRevocation(gate.Act{Op: m.Op, Gate: gateName, Env: e.Name, By: "github:alice"}, w.lines[m.Op], w.now)
	if err != nil {
		w.fault("the revocation was refused: " + err.Error())
	}
	w.write(m.Op, line)
	m.valid = false
	m.Revoked = !w.isOpen(e, m.Op)
	if w.note("revoked in " + e.Name + " at " + m.Commit); !m.AtGate && m.Revoked {
		e.revoked[m.Commit] = rootstate.Revocation{By: "alice", Timestamp: gate.Timestamp(w.now)}
	}
}
