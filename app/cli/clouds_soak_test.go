//go:build soak

package cli

import (
	"fmt"
	"strings"
	"testing"
)

func TestARMAndGCPHolesWaitForTheirRounds(t *testing.T) {
	t.Parallel()
	cloud, files, deployed := cloudChain(t)
	w := newHosted(t, "forgejo", "", files)
	w.useCredentials(cloud.Credentials()...)
	p := w.propose("a.txt", "a2")
	w.poll(Done, "--apply-on-merge")
	w.shows(p, "inputs from `arm`; re-checked on apply")
	w.say("alice", p, w.approveLine(p))
	w.merge(p)
	for round, writes := range []int{0, 2} {
		w.poll(Refused, "--apply-on-merge")
		if line := w.approveLine(p); !strings.Contains(line, fmt.Sprint("pr-apply-round-", round+2)) || len(cloud.Writes()) != writes {
			t.Fatalf("wrote %q before %s", cloud.Writes(), line)
		}
		w.say("alice", p, w.approveLine(p))
	}
	w.poll(Done, "--apply-on-merge")
	deployed("a2")
}
