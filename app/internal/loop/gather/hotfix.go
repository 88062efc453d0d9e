package gather

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/engine/gate"
)

// readHotfixes says what a hotfix still needs once someone has approved it.
func (m *merge) readHotfixes(ctx context.Context) error {
	v := m.sources[mergestatus.FromRun]
	if v.Note.Report.Green == nil {
		return nil
	}
	for _, h := range v.Note.Report.Green.Hotfixes {
		lines, err := guards.GateLines(m.snap, v.Ended.Prefix, h.Op)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(lines, func(l gate.Record) bool { return l.IsResolution() && l.Gate == h.Gate }) {
			continue
		}
		g, offered := runview.HotfixGate(v.Ended, h.Gate)
		if !offered {
			continue
		}
		now, err := applying.VerdictNow(ctx, m.Stage, m.client, m.snap, v.Ended, g)
		if err != nil {
			return err
		}
		if !now.Open && len(now.Partial) > 0 {
			v.Note.Warnings = append(slices.Clone(v.Note.Warnings), "the hotfix of "+h.Component+" is not approved yet: "+now.Message+".")
		}
	}
	m.sources[mergestatus.FromRun] = v
	m.facts.Run.Shown = v.Note
	return nil
}
