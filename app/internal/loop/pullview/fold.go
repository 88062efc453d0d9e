package pullview

import (
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
)

// NameOf returns the name of an environment and project, as statuses and pages show it.
func NameOf(env, projectName string) string { return path.Join(env, projectName) }

// CombinedStatus returns the one status that sums up a stage of a pull request. ok is false while an environment has
// none.
func CombinedStatus(stage string, views []View, before []PullState, pull note.Pull) (_ Status, ok bool) {
	var parts []mergestatus.Part
	add := func(env, projectName string, s Status) {
		parts = append(parts, mergestatus.Part{Name: NameOf(env, projectName), Status: mergestatus.Status{Outcome: s.State, Summary: s.Description}})
	}
	stored := Results(views, before)
	for _, v := range Shown(views, before) {
		i := slices.IndexFunc(v.Statuses, func(s Status) bool { return s.Stage == stage })
		switch last, _ := StateAt(before, v.At.Env.Name, v.At.Project); {
		case v.Finalized:
			stored = append(stored, last)
		case i >= 0:
			add(v.At.Env.Name, v.At.Project, v.Statuses[i])
		case !v.Former:
			return Status{}, false
		}
	}
	if len(parts) == 0 {
		return Status{}, false
	}
	own := parts
	parts = nil
	for _, s := range stored {
		add(s.Env, s.Project, Status{State: note.Success, Description: s.Status})
	}
	parts = append(parts, own...)
	s := mergestatus.Combine(parts, len(parts))
	if slices.ContainsFunc(parts, func(p mergestatus.Part) bool { return p.Summary == BeforeMerge }) && s.Outcome == note.Success {
		s.Summary = BeforeMerge
	}
	planned := slices.ContainsFunc(views, View.approvable)
	if stage == project.StagePlan && planned && s.Outcome != note.Failure { // count all plans, so that no destroy is hidden
		s.Summary = note.PullSummary(pull)
	}
	return Status{Stage: stage, State: s.Outcome, Description: s.Summary}, true
}

// StageOf returns the stage that the name of a status has.
func StageOf(name string) string {
	if strings.HasPrefix(name, project.Context(project.StagePlan, "", "", false)) {
		return project.StagePlan
	}
	return project.StageApply
}
