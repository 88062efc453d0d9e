package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/stages/deploying"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/reports"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/project"
)

// opDir has a directory for each Op and environment, with the plans that wait at its gate.
const opDir = ".chant/op"

// opResult is a run of an Op as JSON.
type opResult struct {
	Op         string                     `json:"op"`
	Env        string                     `json:"env"`
	Commit     string                     `json:"commit"`
	Status     fanout.Status              `json:"status"`
	Records    []executor.StepRecord      `json:"records"`
	Applied    []string                   `json:"applied"`
	NotApplied []string                   `json:"notApplied"`
	ChangeSets map[string]json.RawMessage `json:"changeSets"`
	Gate       *waitingAt                 `json:"gate,omitempty"`
}

// RunOp runs the committed Op of that name.
func RunOp(ctx context.Context, h *Host, name string, o RunOfOptions) error {
	switch err := o.check(); {
	case err != nil:
		return err
	case o.Components != "":
		return Misuse("name an Op or give --components, not both")
	case o.Resume+o.ResumeKey != "":
		return Misuse("an Op plans again in every run, so it takes neither --resume nor --resume-key")
	}
	return refusedIsFailed(h.runOp(ctx, name, o))
}

func (h *Host) runOp(ctx context.Context, name string, o RunOfOptions) error {
	d, err := h.openDeployment(ctx, o.DeployOptions, "HEAD", reports.Run{Op: name, Stage: runStage})
	if errors.Is(err, deploying.ErrNoOp) {
		return Misuse("%v", err)
	}
	if err != nil {
		return err
	}
	defer d.remove()
	progress := h.out().progress
	if o.ProgressJSON {
		progress = func(string) {}
	}
	progress(fmt.Sprintf("running %s in %s at commit %s, without uncommitted changes", name, d.env, project.Short(d.commit)))
	d.warn(h)
	var out deploying.OpResult
	err = h.whenFree(ctx, func() (err error) {
		out, err = deploying.RunOp(ctx, d.Deployment, h.opHost(d, progress))
		return err
	})
	if out.Status == "" { // no step started
		return err
	}
	return h.finishOp(opResult{Op: name, Env: d.env, Commit: d.commit}, out, o, err)
}

func (h *Host) opHost(d *deployment, progress func(string)) deploying.OpHost {
	return deploying.OpHost{
		PlanStacks: func(ctx context.Context, st *stage.Stage, declared *project.Declaration, projectName, env string) (*planning.PlanSet, error) {
			return planStacks(ctx, st, d.checkout, d.commit, target{env: env, projectName: projectName, declaration: declared}, progress)
		},
		ReadFile: func(name string) ([]byte, error) {
			return h.input(filepath.Join(d.checkout.top, filepath.FromSlash(name)))
		},
		Show: func(doc *changeset.Document) {
			for _, line := range changeLines(doc, d.env) {
				progress(line)
			}
		},
	}
}

// finishOp says how an Op ended and turns it into an exit code.
func (h *Host) finishOp(result opResult, out deploying.OpResult, o RunOfOptions, failure error) error {
	result.Status, result.Records, result.ChangeSets = out.Status, out.Records, map[string]json.RawMessage{}
	result.Applied, result.NotApplied = append([]string{}, out.Applied...), append([]string{}, out.NotApplied...)
	for id, doc := range out.ChangeSets {
		result.ChangeSets[id] = doc.JSON()
	}
	if len(out.Applied) > 0 {
		h.out().progress("applied: " + strings.Join(out.Applied, ", "))
	}
	if len(out.NotApplied) > 0 {
		h.out().progress("planned but not applied: " + strings.Join(out.NotApplied, ", "))
	}
	if out.Gate != nil {
		from := ""
		if out.Waiting != nil {
			from = path.Join(opDir, result.Op, result.Env)
			failure = errors.Join(failure, h.process().keepWaiting(from, out.Waiting, out.Shown))
		}
		result.Gate = &waitingAt{GateAnswer: *out.Gate, Approve: approveLine(*out.Gate, from)}
		h.sayWaiting(executor.Rollout{Results: []executor.ComponentResult{{Component: result.Op}}}, *result.Gate)
	}
	if failure != nil {
		result.Status = fanout.Fail
	}
	if o.JSON {
		failure = errors.Join(failure, h.out().compact(result))
	}
	switch {
	case failure != nil:
		return failure
	case result.Status == fanout.Fail:
		h.out().progress(result.Op + " failed; fix the failure and run the same command again")
		return &ExitError{Code: Failed}
	case result.Status == fanout.Gated:
		h.out().progress("to resume, get the missing approvals and run the same command again")
		return &ExitError{Code: o.GatedExit}
	}
	h.out().progress(result.Op + " completed")
	return nil
}

// checkOps loads every Op file of the working tree.
func (w workingTree) checkOps() (findings []finding, err error) {
	for _, p := range w.Projects {
		files, err := declare.OpFiles(w.dir, w.Workspace, p)
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			op, err := declare.LoadOp(w.dir, file)
			if err == nil {
				_, err = w.WithOp(p, op)
			}
			problems, invalid := errors.AsType[project.Problems](err)
			if err != nil && !invalid {
				return nil, err
			}
			findings = append(findings, problemFindings(problems)...)
		}
	}
	return findings, nil
}
