package reconciling

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// StoredRepair is the state of a repair after its last run on a server. It is only for display; a button reads the ledger.
type StoredRepair struct {
	Request record.Repair `json:"request"`
	// Apply is nil once the repair has ended.
	Apply *applying.Apply `json:"apply,omitempty"`
}

// RepairsFact stores the recent repairs of an environment and project.
func RepairsFact(env, projectName string) hosting.Fact[[]StoredRepair] {
	return hosting.NewFact[[]StoredRepair]("repairs", env, projectName)
}

// RepairPath returns the path of a repair's page. The repository, environment and project are encoded, because they may
// contain slashes.
func RepairPath(repoKey, projectName string, r record.Repair) string {
	at := base64.RawURLEncoding.EncodeToString([]byte(repoKey + "\n" + r.Env + "\n" + projectName))
	return fmt.Sprintf("/repairs/%s/%d", at, r.Number)
}

// ParseRepairPlace decodes the repository, environment and project in a RepairPath. An invalid one names no repository.
func ParseRepairPlace(encoded string) (repoKey, env, projectName string) {
	text, err := base64.RawURLEncoding.DecodeString(encoded)
	parts := strings.Split(string(text), "\n")
	if err != nil || len(parts) != 3 {
		return "", "", ""
	}
	return parts[0], parts[1], parts[2]
}

// RepairURL returns the address of a repair's page, or "".
func (r *Reconciler) RepairURL(repo engine.Repo, projectName string, repair record.Repair) string {
	if r.Pages == "" {
		return ""
	}
	return r.Pages + RepairPath(repo.Key(), projectName, repair)
}

// storeRepair saves a result for its page, and drops the expired ones.
func (r *Reconciler) storeRepair(ctx context.Context, repo engine.Repo, projectName string, result repairing.Result) error {
	fact := RepairsFact(result.Env, projectName)
	all, err := fact.Load(ctx, r.Facts, repo)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(s StoredRepair) bool { return s.Request.Number == result.Number || s.Request.Expired(r.Now()) })
	stored := StoredRepair{Request: result.Repair}
	if result.Open() {
		stored.Apply = result.Apply
	}
	return fact.Save(ctx, r.Facts, repo, append(all, stored))
}

// PublishRepair posts the result of a run on the repair's pull request. Each new state gets a new
// comment, so that people are notified. runURL is a job's, or "".
func (r *Reconciler) PublishRepair(ctx context.Context, client *repository.Client, projectName, runURL string, result repairing.Result) error {
	in := note.Input{Report: report.Report{Env: result.Env, Project: projectName}, Forge: client.Repo.Instance}
	shown := note.RepairResult{Repair: result.Repair, Problem: result.Problem}
	if a := result.Apply; a != nil {
		shown.Behind = applying.LeftOut(a)
		in = r.Reader().RunView(client.Repo, place{Env: a.Policy.Env, Project: projectName}, a.Policy, hosting.Run{Apply: a, Status: hosting.RunEnded}).Note
		in.Report.Message = runview.NoteMessage(a)
		in.Then = "Once approved, it applies automatically."
	}
	marker := repository.CommentMarker + project.OpRepair(result.Number, projectName) + " %.8s -->"
	limit := note.Limit(client.Repo.Instance.Kind) - len(marker) - 8
	state := hosting.PostHash(note.Repair(in, shown, limit))
	in.RunURL = runURL
	var storeErr error
	if r.Job == nil {
		storeErr = r.storeRepair(ctx, client.Repo, projectName, result)
	}
	if storeErr == nil { // link to the page only if it was stored
		in.ReviewURL = r.IfSignIn(client.Repo, r.RepairURL(client.Repo, projectName, result.Repair))
	}
	return errors.Join(storeErr, r.write().PostNewest(ctx, client, result.PR, fmt.Sprintf(marker, state), note.Repair(in, shown, limit)))
}
