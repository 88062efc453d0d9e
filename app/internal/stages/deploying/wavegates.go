package deploying

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/project"
)

// gatedWave plans a wave, and applies those plans if its gate is open for them.
func (r *rollout) gatedWave(ctx context.Context, k int, due []string) (open bool, err error) {
	set, failed, err := r.plans.Wave(ctx, due, r.in.Sources)
	for _, name := range due {
		if err == nil && failed[name] != nil {
			err = r.fail(ctx, name, "Plan", "plan", failed[name])
		}
	}
	if err != nil {
		return false, err
	}
	w, err := executor.NewWavePlan(set)
	if err != nil {
		return false, err
	}
	wave := fanout.Wave{Wave: k, Op: FanOutOp, Gate: project.WaveGate(r.in.WaveGate, k), Components: due, Members: []fanout.WaveMember{}, Status: fanout.WaveApplied}
	planned := slices.DeleteFunc(slices.Clone(due), func(name string) bool { return failed[name] != nil })
	for _, m := range w.Document.Members {
		wave.Members = append(wave.Members, fanout.WaveMember{Member: m.Member, PlanDigest: m.PlanDigest})
	}
	if len(planned) == 0 {
		r.endWave(wave, due)
		return true, r.save()
	}
	wave.Digest = w.Digest.String()
	r.passed = nil
	r.opened = guards.GateAnswer{}
	if !set.NothingDue() {
		gates, err := r.gates()
		if err != nil {
			return false, err
		}
		what := fmt.Sprintf("wave %d of %d: %s", k, len(r.in.Run.Plan.Waves), strings.Join(due, ", "))
		side, nothing := set.Side(), set.Nothing()
		r.passed = func(now guards.ManualGates) guards.Question {
			return now.Question(wave.Op, wave.Gate, w.Digest, what).About(side, nothing)
		}
		answer, err := r.passed(gates).Answer(ctx)
		if err != nil {
			return false, err
		}
		r.opened = answer
		wave.ApprovedBy, wave.Approved = answer.ApprovedBy, answer.Other
		if !answer.Approved {
			wave.Status = fanout.WaveGated
			r.result.Gate, r.result.Waiting = &answer, w
			r.in.Run.SettleWave(wave)
			return false, r.save()
		}
	}
	if err := r.run(ctx, rolloutWave{number: k, due: planned}, set); err != nil {
		return false, err
	}
	r.endWave(wave, due)
	return true, r.save()
}

// endWave stores a wave's result.
func (r *rollout) endWave(wave fanout.Wave, due []string) {
	if len(r.in.Run.Due(due)) > 0 { // components are left only if a revocation halted the wave
		wave.Status = fanout.WaveGated
	}
	for _, result := range r.result.Results {
		if !slices.Contains(due, result.Component) {
			continue
		}
		switch {
		case result.Status == fanout.Fail:
			wave.Status = fanout.WaveFailed
			wave.Failed = append(wave.Failed, fanout.WaveFailure{Component: result.Component, Error: result.Problem()})
		case result.Status == fanout.Gated && wave.Status == fanout.WaveApplied:
			wave.Status = fanout.WaveGated
		}
	}
	r.in.Run.SettleWave(wave)
}
