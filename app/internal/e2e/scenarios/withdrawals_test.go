//go:build e2e || soak

package scenarios_test

// withdrawals have a revocation that the ledger's order alone would miss.
var withdrawals = []scenario{
	{"a revocation during a freeze", "only server soak", []string{byRoot}, nil, revokeDuringAFreeze},
	{"a revocation during a freeze of a whole apply", "only server soak", []string{`"prod"`}, nil, revokeDuringAFreeze},
}

// revokeDuringAFreeze revokes while the apply has no gate, so that only the pull request's gate has the revocation.
func revokeDuringAFreeze(w *world) {
	p := w.propose("a", "second")
	w.merge(p)
	line := w.line(p, "prod", "green-")
	w.say(p, remark{"alice", "chant freeze prod --reason wait", counted("")})
	w.say(p, remark{"alice", line, counted("")})
	w.check(w.watch.Idle(w.t.Context()))
	w.say(p, remark{"alice", "chant revoke", counted("")})
	w.say(p, remark{"alice", "chant unfreeze prod", counted("")})
	w.check(w.watch.Idle(w.t.Context()))
	w.holds("a", "first")

	w.approve(p, "prod", "green-")
	w.holds("a", "second")
}
