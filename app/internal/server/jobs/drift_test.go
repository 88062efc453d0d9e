package jobs

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/report"
)

func TestWhichChecksStartACorrection(t *testing.T) {
	t.Parallel()
	correction := func(status report.Status) *applying.Apply {
		return &applying.Apply{Correction: &applying.Correction{Number: 1}, Status: status, Report: report.Report{Status: status}}
	}
	drifted := storage.Drift{Roots: []string{"net"}}
	for name, c := range map[string]struct {
		check storage.Drift
		last  *applying.Apply
		want  bool
	}{
		"in sync":                       {storage.Drift{}, nil, false},
		"drifted":                       {drifted, nil, true},
		"drifted again":                 {drifted, correction(report.Applied), true},
		"a waiting plan is renewed":     {drifted, correction(report.Refused), true},
		"a failure is not retried":      {drifted, correction(report.Failed), false},
		"the drift is gone":             {storage.Drift{}, correction(report.Refused), true},
		"a failed check closes nothing": {storage.Drift{Error: "no credentials"}, correction(report.Refused), false},
	} {
		if got := needsCorrection(c.check, c.last); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
