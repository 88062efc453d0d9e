//go:build e2e || soak

package cli

import (
	"bytes"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
)

func TestTheDigestLineIsThatOfTheApproveLine(t *testing.T) {
	t.Parallel()
	main, _ := digest.Parse("jcs1-sha256:" + strings.Repeat("a", 64))
	later, _ := digest.Parse("jcs1-sha256:" + strings.Repeat("b", 64))
	round := []report.Round{{Round: 2, Digest: later, Status: report.WaveWaiting}}
	for name, c := range map[string]struct {
		r    report.Report
		want digest.Digest
	}{
		"a round waits":       {report.Report{Status: report.Waiting, Rounds: round}, later},
		"a wave waits":        {report.Report{Status: report.Waiting, Waves: []report.Wave{{Wave: 2, Digest: later, Status: report.WaveWaiting}}}, later},
		"the main gate waits": {report.Report{Status: report.Refused, Rounds: round}, main},
		"nothing waits":       {report.Report{Status: report.Applied, Waves: []report.Wave{{Wave: 2, Digest: later}}}, main},
	} {
		var out bytes.Buffer
		c.r.Stage, c.r.Digest = report.Apply, main
		(&Host{Stdout: &out}).out().summary(outcome{report: c.r}, "dir")
		if strings.Count(out.String(), "digest ") != 1 || !strings.Contains(out.String(), "\ndigest "+c.want.String()+"\n") {
			t.Errorf("%s:\n%s", name, &out)
		}
	}
}
