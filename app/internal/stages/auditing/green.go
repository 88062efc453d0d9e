package auditing

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/green"
)

const codeNotGreen = "not-green"

// checkGreen reports applied commits that have no green tag, and had none that was pruned. It applies
// only where chant prunes, because elsewhere people may have deleted old tags without a record.
func (a *auditor) checkGreen(ctx context.Context) error {
	pruned, err := a.snap.List(recording.PrunedDir)
	if err != nil || len(pruned) == 0 && a.current.GreenTagRetention() == 0 {
		return err
	}
	tags, err := a.client.GreenTags(ctx)
	tagged := map[string]bool{}
	for _, t := range tags {
		tagged[t.Commit] = tagged[t.Commit] || t.Name == green.GreenPrefix+t.Commit
	}
	for _, r := range a.report.Applies {
		if tagged[r.Commit] {
			continue
		}
		listed, readErr := recording.WasPruned(a.snap, r.Commit)
		if err = errors.Join(err, readErr); !listed {
			a.report.Gaps = append(a.report.Gaps, Gap{
				Env: r.Env, Project: r.Project, Commit: r.Commit, Code: codeNotGreen,
				Message: "the commit has no green tag, and none was pruned; run git fetch --tags, or find out why it was applied",
			})
		}
	}
	return err
}
