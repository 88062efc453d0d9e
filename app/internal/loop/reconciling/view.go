package reconciling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/standing"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// view is the derived state of a pull request in one place. The note, the statuses, the plan page
// and `chant explain` only render it.
type view struct {
	at       place
	note     note.Input
	statuses []status // the first one describes the state
	policy   gating.Policy
	plan     Plan // zero without one
	runID    int64
	ended    *applying.Apply // the apply that it shows, once that has ended
	earlier  []Plan          // that the plan replaced
	below    []cover.Side    // the approved plans of the unapplied merges in it, if it replaced any
	done     bool            // nothing more will happen here
	former   bool            // the pull request no longer concerns this place
	unlinked bool            // its merge is recorded as a direct push
	predates bool            // its merge is older than the environment
	keepNote bool            // the merge record has yet to read which plan the note showed
	mustNote bool            // it gets a note although it has no plan or run
	declined bool            // its head is not planned
	frozen   bool            // it was shown as final before, and is not shown again
	// standing is zero before the merge. commit is the merge's, if it is known.
	standing standing.Standing
	commit   string
}

type status struct{ stage, state, description string }

// progressView is a state that one line describes.
func progressView(at place, stage, state, description string) view {
	return view{at: at, statuses: []status{{stage, state, description}}, note: note.Input{
		Marker: project.NoteMarker(at.Env.Name, at.Member), Progress: description,
		Report: report.Report{Stage: report.Stage(stage), Env: at.Env.Name, Member: at.Member},
	}}
}

// withStanding shows a standing above what a view has of its source.
func (v view) withStanding(at place, s standing.Standing) view {
	if s.State == standing.LeftOut { // the run's report would say that it applied
		v = view{runID: v.runID}
	}
	line := progressView(at, project.StageApply, s.Outcome, s.Summary)
	if v.note.Report.Stage == "" {
		v.note.Report = line.note.Report
	}
	if s.UpToDate() && s.Summary == nothingToApply && !s.Reported { // it needs no note
		v.note.Report.Status = report.Nothing
	}
	if s.Done() {
		v.ended = nil
	}
	v.at = at
	v.statuses = line.statuses
	v.standing = s
	v.done = s.Done()
	v.note.Marker = line.note.Marker
	v.note.RunURL = cmp.Or(s.URL, v.note.RunURL)
	v.note.Blocked = s.Details
	if !s.Reported {
		v.note.Progress = s.Summary
	}
	return v
}

func progressViews(places []place, stage, state, description string) []view {
	views := make([]view, len(places))
	for i, at := range places {
		views[i] = progressView(at, stage, state, description)
	}
	return views
}

// withPlan shows a plan below the view's one line.
func (v view) withPlan(plan Plan, in note.Input) view {
	in.Progress, in.LogURL = v.note.Progress, cmp.Or(v.note.LogURL, in.LogURL)
	in.Blocked = v.note.Blocked
	v.plan, v.note = plan, in
	return v
}

// withApply adds the apply's status before the merge.
func (v view) withApply(description string) view {
	v.statuses = append(v.statuses, status{project.StageApply, note.Success, description})
	return v
}

// untouched reports that a note would say no more than the status. It is then only written to correct an earlier one.
func untouched(in note.Input) bool {
	r := in.Report
	remarks := len(r.Warnings) + len(r.Selection.Unclaimed) + len(r.Selection.Indeterminate) + len(in.TrustChanged)
	return r.Status == report.Nothing && len(r.Members) == 0 && r.Message == "" && remarks == 0
}

func (v view) isAt(env, member string) bool { return v.at.Env.Name == env && v.at.Member == member }

// LedgerTrouble says what happened to a ledger that an operator must look at, or returns "" for any other error.
func LedgerTrouble(cause error) string {
	switch {
	case errors.Is(cause, ledger.ErrRewound):
		return "was rewound"
	case errors.Is(cause, ledger.ErrDiverged):
		return "has diverged"
	}
	return ""
}

func ledgerViews(places []place, cause error) []view {
	trouble := LedgerTrouble(cause)
	if trouble == "" {
		return nil
	}
	return waitViews(places, waiting.ForLedger(trouble))
}

// show publishes the views; a failure in one does not stop the others. incomplete is the
// error that deriving them ended with: places without a view then stay as they are.
func (r *Reconciler) show(ctx context.Context, client *repository.Client, change engine.Change, views []view, incomplete error) error {
	before, err := PullStates(ctx, r.Poster.Posts, client.Repo, change.Number)
	if err != nil {
		return errors.Join(incomplete, err)
	}
	if incomplete == nil {
		views = withFormer(views, before, change)
	}
	return errors.Join(incomplete, r.publish(ctx, client, change, views, before, incomplete == nil))
}

func (r *Reconciler) publish(ctx context.Context, client *repository.Client, change engine.Change, views []view, before []PullState, complete bool) error {
	var errs []error
	for _, head := range formerHeads(before, change) {
		errs = append(errs, r.releaseClaims(ctx, client, head, change.Number))
	}
	var published []view
	for i, v := range views {
		if v.frozen {
			continue
		}
		v.note.Unplanned = unplannedIn(views, v.at)
		// A place can have a second name for its statuses, but it has one note and one state.
		if slices.ContainsFunc(views[:i], func(first view) bool { return first.isAt(v.at.Env.Name, v.at.Member) }) {
			errs = append(errs, r.showStatuses(ctx, client, change, v))
		} else if err := r.showView(ctx, client, change, v, before); err != nil {
			errs = append(errs, err)
		} else {
			published = append(published, v)
		}
	}
	if change.State == engine.Open {
		errs = append(errs, r.showCombined(ctx, client, change, views, complete))
	}
	return errors.Join(append(errs, r.saveStates(ctx, client.Repo, change, published, before))...)
}

func (r *Reconciler) showView(ctx context.Context, client *repository.Client, change engine.Change, v view, before []PullState) error {
	if r.byJob(v.at) {
		return errors.Join(r.updateJobNote(ctx, client, change, v), r.showStatuses(ctx, client, change, v))
	}
	if v.keepNote {
		return r.showStatuses(ctx, client, change, v)
	}
	last, found := StateAt(before, v.at.Env.Name, v.at.Member)
	if r.byJob(last.place()) {
		if err := r.retireOthers(ctx, client, change.Number, v.note.Marker, "This environment has moved to the server."); err != nil {
			return err
		}
	}
	// A view without a plan or run only corrects a note, and leaves a final one whose run has been deleted.
	if v.plan.ID == 0 && v.runID == 0 && !v.mustNote {
		written, err := posting.NoteWritten(ctx, r.Poster, client.Repo, change.Number, v.note.Marker)
		if err != nil || !written || v.done && (!found || last.Done && (last.PlanID == 0 || !v.standing.State.Final())) {
			return errors.Join(err, r.showStatuses(ctx, client, change, v))
		}
	}
	if untouched(v.note) {
		written, err := posting.NoteWritten(ctx, r.Poster, client.Repo, change.Number, v.note.Marker)
		absent := !written
		if err == nil && absent && last.PlanID != v.plan.ID && !client.Bare[v.note.Marker] { // the database may be newer than the note
			absent, err = posting.NoteAbsent(ctx, r.Poster, client, change.Number, v.note.Marker)
		}
		if err != nil || absent {
			return errors.Join(err, r.showStatuses(ctx, client, change, v))
		}
	}
	h, err := r.beforeNote(ctx, client, change, v)
	if err != nil {
		return err
	}
	v.note.ByReview = v.showing() != "" && h.doubt(v) == "" && v.note.Ask.SignFlags == "" // a review cannot be signed
	v.note.Story.Final = v.standing.State.Final()
	// People wait for the note, so it goes first. It names the rejected statuses, so it may be written twice.
	rejected, noteErr := r.showNote(ctx, client, change, v, nil)
	statusErr := errors.Join(r.afterNote(ctx, client, change, v, h), r.showStatuses(ctx, client, change, v))
	if noteErr == nil {
		_, noteErr = r.showNote(ctx, client, change, v, &rejected)
	}
	if noteErr == nil {
		noteErr = errors.Join(r.callApprover(ctx, client, change.Number, v.note), r.callPeople(ctx, client, change, v))
	}
	return errors.Join(statusErr, noteErr)
}

// showNote writes the note with a warning about the statuses that the forge rejects, unless it already names those.
func (r *Reconciler) showNote(ctx context.Context, client *repository.Client, change engine.Change, v view, named *[]string) (rejected []string, err error) {
	for _, name := range []string{v.at.Context(project.StagePlan), v.at.Context(project.StageApply)} {
		if yes, err := r.Poster.Refused(ctx, client, change.Head, name); err != nil {
			return nil, err
		} else if yes {
			rejected = append(rejected, name)
		}
	}
	if named != nil && slices.Equal(*named, rejected) {
		return rejected, nil
	}
	if len(rejected) > 0 {
		v.note.Warnings = append(slices.Clip(v.note.Warnings), "The forge rejected the status "+strings.Join(rejected, " and ")+" on this commit; only this note is up to date.")
	}
	return rejected, r.Poster.Note(ctx, client, change.Number, v.note.Marker, v.note)
}

func (r *Reconciler) showStatuses(ctx context.Context, client *repository.Client, change engine.Change, v view) error {
	var names []string
	own := map[string]claim{}
	for _, s := range v.statuses {
		name := v.at.Context(s.stage)
		names = append(names, name)
		own[name] = claim{State: s.state, Description: s.description, URL: cmp.Or(v.note.RunURL, v.note.LogURL), Declined: v.declined || v.former}
	}
	return r.claimStatuses(ctx, client, change, names, own)
}

func (r *Reconciler) setStatuses(ctx context.Context, client *repository.Client, sha string, places []place, s status) (err error) {
	for _, at := range places {
		err = errors.Join(err, r.setStatus(ctx, client, sha, at, s, ""))
		if s.stage == project.StagePlan && at.WithEnv {
			err = errors.Join(err, r.setStatus(ctx, client, sha, combinedPlace(at), s, ""))
		}
	}
	return err
}

// setStatus sets a status that is about a commit, not a pull request.
func (r *Reconciler) setStatus(ctx context.Context, client *repository.Client, sha string, at place, s status, url string) error {
	if claimed, err := r.claimedByMerge(ctx, client.Repo, sha, at.Context(s.stage)); err != nil || claimed {
		return err
	}
	return r.Poster.Status(ctx, client, sha, forges.Status{Context: at.Context(s.stage), State: forges.StatusState(s.state), Description: s.description, TargetURL: url})
}

// callApprover mentions an environment's only approver once for each plan of a pull request, because editing the note notifies nobody.
func (r *Reconciler) callApprover(ctx context.Context, client *repository.Client, number int, in note.Input) error {
	marker, text := approverCall(client.Repo.Instance, in)
	if marker == "" {
		return nil
	}
	return r.alert(ctx, client, number, marker, text)
}

// approverCall returns the comment that mentions the missing owners or the only approver of a plan, or "".
func approverCall(forge engine.Instance, in note.Input) (marker, text string) {
	if in.Report.Stage != report.Plan || in.Progress != "" {
		return "", ""
	}
	line, _ := note.AskedLine(in)
	if call := note.CallOwners(in); call != "" {
		return fmt.Sprintf("%sowners:%s:%s:%.8s -->", repository.CommentMarker, line.Op, in.Report.Env, posting.Hash(call)), call
	}
	who, ok := onlyApprover(forge, in)
	if !ok || line.Digest.IsZero() {
		return "", ""
	}
	marker = fmt.Sprintf("%scall:%s:%s:%s:%s -->", repository.CommentMarker, line.Op, line.Gate, in.Report.Env, line.Digest.Hex())
	return marker, note.ActNow(in, who, in.RunURL)
}

// onlyApprover returns the login or org/team that alone can give the approval that a note asks for.
func onlyApprover(forge engine.Instance, in note.Input) (string, bool) {
	if _, asks := note.AskedLine(in); !asks || len(in.Ask.Approvers) != 1 {
		return "", false
	}
	if org, team, ok := forge.Team(in.Ask.Approvers[0]); ok {
		return org + "/" + team, true
	}
	if login, ours := forge.Login(in.Ask.Approvers[0]); ours {
		return login, true
	}
	return "", false
}

func (r *Reconciler) logURL(subject steplog.Subject) string {
	if r.Pages == "" {
		return ""
	}
	return r.Pages + subject.Path()
}

// RunURL returns the address of a run's page.
func (r *Reconciler) RunURL(id int64) string { return r.pageURL("runs", id) }

func (r *Reconciler) pageURL(kind string, id int64) string {
	if r.Pages == "" || id == 0 {
		return ""
	}
	return fmt.Sprintf("%s/%s/%d", r.Pages, kind, id)
}
