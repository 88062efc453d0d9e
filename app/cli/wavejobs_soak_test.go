//go:build soak

package cli

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestLaterWaveJobsKeepTheNoteAndStatus(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", map[string]string{"c.txt": "c", "c.component.yaml": component("c", "b", "{kind: file-put, source: c.txt}")})
	p := w.propose("a.txt", "a2")
	w.planJob(p, "")
	w.say("alice", p, w.approveLine(p))
	w.merge(p)
	w.expect(Done, call(w.workspace, Tick, ""))
	wave := func(want int, n string) {
		t.Helper()
		w.expect(want, call(w.workspace, JobApply, w.stageFlags("--resume-key env:KEY --wave-gate release --wave "+n+" --head "+p.MergeCommit())))
	}
	wave(Done, "1")
	w.shows(p, ": wave 2 has not started")

	w.write(filepath.Join(w.targets, "b"), "drifted")
	wave(Refused, "2")
	waiting := w.shows(p, "covers the new plan.\n\n`b`\n\n```diff\n")
	wave(Refused, "3")
	w.shows(p, waiting)

	w.say("alice", p, w.approveLine(p))
	for _, n := range []string{"2", "3", "4"} {
		wave(Done, n)
	}
	w.has("c", "c")
	if s := w.repo.Status(p.MergeCommit(), "chant/apply"); !strings.HasPrefix(s.Description, "applied") {
		t.Errorf("the status says %q, want applied", s.Description)
	}
}
