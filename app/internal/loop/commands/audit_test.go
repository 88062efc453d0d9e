package commands

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/comments/command"
)

func TestTheAuditSaysWhatACommandWasAbout(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"chant plan": "#3; URL",
		"chant freeze prod --reason release week":         "#3; prod; reason: release week; URL",
		"chant unfreeze prod net db":                      "#3; net, db in prod; URL",
		"chant apply prod net":                            "#3; net in prod; URL",
		"chant replace prod net a.b --member eu":          "#3; a.b in net in prod, member eu; URL",
		"chant unlock prod net --lock-id 7":               "#3; net in prod, lock 7; URL",
		"chant approve green-1 hotfix --reason an outage": "#3; gate hotfix; reason: an outage; URL",
	} {
		if got := auditDetail([]int{3}, command.Parse(line, "").Commands[0], "URL"); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
	long := command.Command{Reason: "password=hunter2hunter2 " + strings.Repeat("x", 2*maxAudited)}
	if got := auditDetail(nil, long, "#3"); strings.Contains(got, "hunter2") || len(got) > maxAudited {
		t.Errorf("got %q", got)
	}
}
