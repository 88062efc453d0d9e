//go:build e2e || soak

package soundness_test

import "github.com/chant-bot/chant/forges/forgetest"

// passing is a root that outputs what it reads.
const passing = reader + `output "value" { value = "on from ${var.from}" }
`

func (w *world) awaitRound(pr *forgetest.Pull, gate string) {
	w.t.Helper()
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "approval at "+gate)
}

// approveRound has alice approve the round or wave that waits at a gate.
func (w *world) approveRound(pr *forgetest.Pull, merge, gate string) {
	w.t.Helper()
	w.approveRoundAs(w.Alice, pr, merge, gate)
}

func (w *world) approveRoundAs(who *forgetest.User, pr *forgetest.Pull, merge, gate string) forgetest.Comment {
	w.t.Helper()
	return must(w.Forge.As(who).Comment(pr, w.roundLine(pr, merge, gate)))(w.t)
}

// roundLine waits for the note to hold the command that approves at the gate of a round or a wave.
func (w *world) roundLine(pr *forgetest.Pull, merge, gate string) string {
	w.t.Helper()
	line := ""
	w.await("a line to approve at "+gate, func() bool {
		for _, m := range approveLine.FindAllStringSubmatch(w.note(pr), -1) {
			if m[1] == "green-"+merge[:12] && m[2] == gate {
				line = m[0]
			}
		}
		return line != ""
	})
	return line
}
