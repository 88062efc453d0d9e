package settle

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// revoke takes back every approval of the gates a comment speaks to, for good. It
// works whether or not anything waits.
func (c *Commander) revoke(ctx context.Context, site *usecase.Site, comment forges.Comment, cmd command.Command) (answer, error) {
	var at place
	if comment.Ref.Number > 0 {
		var err error
		if at.change, err = site.Forge.Change(ctx, site.Repo, comment.Ref.Number); err != nil {
			return answer{}, err
		}
	}
	acts, err := c.revocations(ctx, site, at.change, cmd)
	if err != nil {
		return answer{}, err
	}
	if len(acts) == 0 && cmd.Op != "" {
		return refusal(note.NoSuchGate, note.Refused{}), nil
	}
	if len(acts) == 0 {
		return refusal(note.NothingWaits, note.Refused{}), nil
	}
	for _, act := range acts {
		act.By, act.URL, act.Origin = site.Repo.Instance.Principal(comment.Author.Login), comment.URL, "forge"
		act.At = repository.CommentTime(comment)
		if _, err := c.Revoke(ctx, site, act.prefix, act.Act); err != nil {
			return answer{}, err
		}
	}
	if err := c.raise(ctx, site, at); err != nil {
		return answer{}, err
	}
	reply := ""
	if comment.Ref.Kind == engine.Review {
		reply = note.TakenBack(acts[0].Op, acts[0].Gate)
	}
	return answer{reply: reply, rule: "revocation"}, nil
}

type revocation struct {
	gate.Act
	prefix string
}

func gateOf(member, op, name, env string) revocation {
	return revocation{prefix: project.LedgerPrefix(member), Act: gate.Act{Op: op, Gate: name, Env: env}}
}

// revocations are the gates to revoke at: a pull request's own, and unless it is open, those
// of the branch's newest runs. change is zero for a comment on a commit. The gates are also
// looked up in the ledger, because the declaration may be invalid or name others by now.
func (c *Commander) revocations(ctx context.Context, site *usecase.Site, change engine.Change, cmd command.Command) ([]revocation, error) {
	snap, err := site.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	branch := cmp.Or(change.BaseBranch, site.DefaultBranch)
	declared, _, err := site.BoundNow(ctx, branch)
	if unlessGone(err) != nil {
		return nil, err
	}
	var places []usecase.StatusPlace
	if err == nil {
		places = declared.Places(branch, c.DefaultEnv)
	}
	var ofRuns, ofPull []revocation
	if change.State != engine.Open {
		if ofRuns, err = c.runGates(ctx, site, snap, branch, places); err != nil {
			return nil, err
		}
	}
	if change.Number > 0 {
		if ofPull, err = c.ownGates(ctx, site.Repo, snap, change, places); err != nil {
			return nil, err
		}
	}
	var out []revocation
	for _, r := range slices.Concat(ofRuns, ofPull) {
		if (cmd.Op == "" || cmd.Op == r.Op && cmd.Gate == r.Gate) && !slices.Contains(out, r) {
			out = append(out, r)
		}
	}
	return out, nil
}

// ownGates are the gates of a pull request: planned, declared, or approved in the ledger.
func (c *Commander) ownGates(ctx context.Context, repo engine.Repo, snap *ledger.Snapshot, change engine.Change, places []usecase.StatusPlace) ([]revocation, error) {
	plans, err := c.Facts.Planned(ctx, repo, change.Number, change.Head, change.BaseBranch)
	if err != nil {
		return nil, err
	}
	var out []revocation
	for _, p := range plans {
		if !p.Report.Digest.IsZero() {
			out = append(out, gateOf(p.Member, p.Report.Op, p.Report.Gate, p.Env))
		}
	}
	for _, p := range places {
		out = append(out, gateOf(p.Member, project.OpPull(change.Number, p.Member), p.Env.Gate, p.Env.Name))
	}
	members, err := ledgerMembers(snap)
	for _, member := range members {
		lines, err := usecase.GateLines(snap, project.LedgerPrefix(member), project.OpPull(change.Number, member))
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			if l.IsResolution() {
				out = append(out, gateOf(member, l.Op, l.Gate, l.Environment))
			}
		}
	}
	return out, err
}

// runGates are the gates that the newest runs of a branch wait at or were opened by.
func (c *Commander) runGates(ctx context.Context, site *usecase.Site, snap *ledger.Snapshot, branch string, declared []usecase.StatusPlace) ([]revocation, error) {
	recorded, err := recordedPlaces(snap)
	if err != nil {
		return nil, err
	}
	var out []revocation
	for _, p := range slices.Concat(declared, recorded) {
		ofJobs, err := c.jobRevocations(ctx, site, snap, branch, p)
		if err != nil {
			return nil, err
		}
		out = append(out, ofJobs...)
		run, found, err := c.Facts.NewestRun(ctx, site.Repo, p.Env.Name, p.Member)
		if err != nil {
			return nil, err
		}
		if !found || run.Apply.Branch != branch {
			continue
		}
		gates := run.Apply.Opened()
		for waits := range run.Apply.AllWaiting() {
			gates = slices.Insert(gates, 0, waits)
		}
		for _, g := range gates {
			out = append(out, gateOf(p.Member, run.Apply.Op, g.Gate, p.Env.Name))
		}
		for _, g := range run.Apply.Earlier {
			out = append(out, gateOf(p.Member, g.Op, g.Gate, p.Env.Name))
		}
	}
	return out, nil
}

// recordedPlaces are the environments and projects that have merge records.
func recordedPlaces(snap *ledger.Snapshot) ([]usecase.StatusPlace, error) {
	members, err := ledgerMembers(snap)
	var out []usecase.StatusPlace
	for _, member := range members {
		envs, err := ledgerDirs(snap, project.LedgerPrefix(member)+"_merges")
		if err != nil {
			return nil, err
		}
		for _, env := range envs {
			out = append(out, usecase.StatusPlace{Env: project.Env{Name: env}, Member: member})
		}
	}
	return out, err
}

// ledgerMembers are the projects with files in the ledger, the root as "".
func ledgerMembers(snap *ledger.Snapshot) ([]string, error) {
	members, err := ledgerDirs(snap, "_members")
	return append(members, ""), err
}

func ledgerDirs(snap *ledger.Snapshot, dir string) ([]string, error) {
	entries, err := snap.List(dir)
	var names []string
	for _, entry := range entries {
		if name, isDir := strings.CutSuffix(entry, "/"); isDir {
			names = append(names, name)
		}
	}
	return names, err
}
