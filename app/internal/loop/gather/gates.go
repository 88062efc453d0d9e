package gather

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// PostedStatus returns the description of a commit status, or "" if there is none. A CI job has no other record of an
// earlier job.
func PostedStatus(ctx context.Context, client *repository.Client, sha string, at place, stageName string) (string, error) {
	s, err := client.Forge.Status(ctx, client.Repo, sha, note.Context(at.Context(stageName)))
	if hosting.IsRejection(err) {
		return "", nil
	}
	return s.Description, err
}

// GreenLines returns the gate records of a green commit in one environment and project.
func GreenLines(ctx context.Context, client *repository.Client, at place, commit string) ([]gate.Record, error) {
	lines, err := GateLines(ctx, client, at.Project, project.OpGreen(commit, at.Project))
	return slices.DeleteFunc(slices.Clone(lines), func(l gate.Record) bool { return l.Environment != "" && l.Environment != at.Env.Name }), err
}

// InForce returns a policy with the earlier approval settings that still apply, because their change is not approved yet.
func InForce(ctx context.Context, client *repository.Client, p guards.Policy, projectName string) (guards.Policy, error) {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return p, err
	}
	return guards.InForce(ctx, client, snap, p, projectName)
}

// GateLines returns the ledger's approvals and other gate records of a pull request's plan or of an apply, which op names.
func GateLines(ctx context.Context, client *repository.Client, projectName, op string) ([]gate.Record, error) {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	return guards.GateLines(snap, project.LedgerPrefix(projectName), op)
}
