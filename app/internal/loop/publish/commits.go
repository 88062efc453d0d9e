package publish

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// parts has the apply result of each environment and project, for a commit that shows them in one status.
type parts map[string]mergestatus.Status

func partsFact(sha string) hosting.Fact[parts] {
	return hosting.NewFact[parts]("parts", sha)
}

func partName(at place) string { return pullview.NameOf(at.Env.Name, at.Project) }

// SetStatus sets a status that is about a commit, not a pull request.
func (w Writer) SetStatus(ctx context.Context, client *repository.Client, sha string, at place, s pullview.Status, url string) error {
	return w.setStatuses(ctx, client, sha, []place{at}, s, url)
}

// SetStatuses sets one status of a commit in several environments and projects.
func (w Writer) SetStatuses(ctx context.Context, client *repository.Client, sha string, places []place, s pullview.Status) error {
	for _, at := range places {
		if s.Stage == project.StagePlan && at.WithEnv && !w.HasCombinedStatus(at) {
			places = append(slices.Clip(places), pullview.CombinedPlace(at))
		}
	}
	return w.setStatuses(ctx, client, sha, places, s, "")
}

// setStatuses sets a commit's status in some environments and projects. A status cannot be deleted, so it also updates
// those from before statuses were combined or separated.
func (w Writer) setStatuses(ctx context.Context, client *repository.Client, sha string, places []place, s pullview.Status, url string) error {
	status := mergestatus.Status{Outcome: s.State, Summary: s.Description, URL: url}
	combinedName := place{}.Context(s.Stage)
	stored, err := partsFact(sha).Load(ctx, w.Facts, client.Repo)
	wasCombined := s.Stage == project.StageApply && len(stored) > 0
	combined := len(places) > 0 && (w.HasCombinedStatus(places[0]) || wasCombined)
	for _, at := range places {
		name := at.Context(s.Stage)
		own := !w.HasCombinedStatus(at)
		if !own {
			var readErr error
			own, readErr = hosting.StatusPosted(ctx, w.Poster, client.Repo, sha, name)
			err = errors.Join(err, readErr)
		}
		if own && (!combined || name != combinedName) {
			err = errors.Join(err, w.post(ctx, client, sha, name, status))
		}
	}
	if err != nil || !combined {
		return err
	}
	if s.Stage == project.StageApply {
		status, err = w.combineParts(ctx, client, sha, places, status)
	}
	if err != nil {
		return err
	}
	return w.post(ctx, client, sha, combinedName, status)
}

func (w Writer) post(ctx context.Context, client *repository.Client, sha, name string, s mergestatus.Status) error {
	if claimed, err := w.claimedByMerge(ctx, client.Repo, sha, name); err != nil || claimed {
		return err
	}
	return w.Poster.Status(ctx, client, sha, forges.Status{Context: name, State: forges.StatusState(s.Outcome), Description: s.Summary, TargetURL: s.URL})
}

// combineParts stores the apply result of some environments and projects, and returns the commit's combined status. One
// that has no result keeps that status pending, so the commit is tracked there until an apply includes it.
func (w Writer) combineParts(ctx context.Context, client *repository.Client, sha string, changed []place, s mergestatus.Status) (mergestatus.Status, error) {
	_, places, err := w.PlacesOf(ctx, client, changed[0].Env.Branch)
	if err != nil {
		return s, err
	}
	for _, at := range changed {
		if !slices.ContainsFunc(places, func(known place) bool { return partName(known) == partName(at) }) {
			places = append(places, at)
		}
	}
	stored, err := w.editParts(ctx, client, sha, changed, s)
	var all []mergestatus.Part
	for _, at := range places {
		part, shown := stored[partName(at)]
		if !shown && at.Env.ApplyOnMerge && !w.ByJob(at) {
			part = mergestatus.NotStarted
			err = errors.Join(err, w.Track(ctx, client, at, sha))
		}
		if part.Outcome != "" {
			all = append(all, mergestatus.Part{Name: partName(at), Status: part})
		}
	}
	if err != nil {
		return s, err
	}
	return mergestatus.Combine(all, len(places)), nil
}

func (w Writer) editParts(ctx context.Context, client *repository.Client, sha string, changed []place, s mergestatus.Status) (parts, error) {
	claiming.Lock()
	defer claiming.Unlock()
	stored, err := partsFact(sha).Load(ctx, w.Facts, client.Repo)
	all := parts{}
	maps.Copy(all, stored)
	for _, at := range changed {
		all[partName(at)] = s
	}
	if err != nil || maps.Equal(all, stored) {
		return all, err
	}
	return all, partsFact(sha).Save(ctx, w.Facts, client.Repo, all)
}

// Track makes each later run in an environment and project update a commit's status, until that has succeeded.
func (w Writer) Track(ctx context.Context, client *repository.Client, at place, sha string) error {
	tracked, err := pullview.PendingFact(at).Load(ctx, w.Facts, client.Repo)
	if err != nil || slices.Contains(tracked, sha) {
		return err
	}
	return pullview.PendingFact(at).Save(ctx, w.Facts, client.Repo, lists.Union(tracked, []string{sha}))
}

// ApplyState returns the state that the forge shows for the apply of a commit in an environment and project, or "". If
// that is a combined status which has not succeeded, it uses the environment's stored result. A missing result counts
// as pending.
func (w Writer) ApplyState(ctx context.Context, client *repository.Client, commit string, at place) (string, error) {
	s, err := client.Forge.Status(ctx, client.Repo, commit, note.Context(w.StatusName(at, project.StageApply)))
	switch {
	case hosting.IsRejection(err):
		return "", nil
	case err != nil:
		return "", fmt.Errorf("reading the apply status of %s: %w", project.Short(commit), err)
	case !w.HasCombinedStatus(at) || s.State == "" || s.State == forges.StatusSuccess:
		return string(s.State), nil
	}
	stored, err := partsFact(commit).Load(ctx, w.Facts, client.Repo)
	if part, found := stored[partName(at)]; found && (at.WithEnv || len(stored) > 1) {
		return part.Outcome, err
	}
	if at.WithEnv {
		return note.Pending, err
	}
	return string(s.State), err
}
