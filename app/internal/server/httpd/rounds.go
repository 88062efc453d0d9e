package httpd

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

// shownRun is a run whose gates a page shows. url is the run's own page, or "" when that is being shown.
type shownRun struct {
	row   store.Run
	repo  store.Repo
	a     *applying.Apply
	rep   report.Report
	url   string
	pulls []*pages.PullLink
	// hasButtons reports that the viewer can sign in and approve at url.
	hasButtons bool
}

// gate returns the run's first gate, without the command that approves it.
func (s shownRun) gate() pages.Gate {
	weight := pages.WeightOf(s.a.Report.ChangeSet)
	g := pages.Gate{
		Repo: s.repo.FullName(), RepoURL: s.repo.HTMLURL, Env: s.row.Env, Op: s.rep.Op, Name: s.rep.Gate, Digest: s.rep.Digest.String(),
		Status: "waiting", Missing: max(1, s.a.Policy.Env.MinApprovals), Since: s.row.Updated, Weight: &weight, RunURL: s.url, PlanURL: s.plan(0),
		Pulls: s.pulls,
	}
	g.Needs = s.needs(g.Name)
	g.Title = gateTitle(s.titlePulls(g.Pulls), storage.ChangedRoots(s.a.Report), s.reason(applygates.Gate{Kind: applygates.Main}))
	g.SignFlags = runview.SignFlags(s.a, s.a.Policy)
	if names := s.a.Policy.Refuse; len(names) > 0 {
		g.Shut = report.NotEnforcedMessage(names)
	}
	return g
}

// needs returns the owners' approvals and the waivers that a gate lacked when the run ended.
func (s shownRun) needs(name string) []pages.Need {
	closed := applying.ClosedGates(s.a)
	for i, g := range closed {
		if g.Name == name {
			return wording(s.repo.Instance).needs(commands.OwnNeeds(closed, i))
		}
	}
	return nil
}

// plan returns the URL of one of the run's plans. 0 is the first, and later ones plan some roots again.
func (s shownRun) plan(pass int) string {
	if s.a.Set == nil {
		return ""
	}
	if c := s.a.Correction; c != nil && c.Repair != nil {
		return fmt.Sprintf("%s/plans/%d", reconciling.RepairPath(s.repo.Key(), s.row.Project, *c.Repair), pass)
	}
	return fmt.Sprintf("/runs/%d/plans/%d", s.row.ID, pass)
}

// changesAt returns the plan that a gate links to, or nil.
func (s shownRun) changesAt(g pages.Gate) *pages.Plan {
	for i, p := range append([]*applying.Pass{&s.a.Pass}, s.a.Further()...) {
		if g.PlanURL == s.plan(i) && p.Set != nil && p.Set.Document != nil {
			return changesIn(p)
		}
	}
	return nil
}

func changesIn(p *applying.Pass) *pages.Plan {
	plan := &pages.Plan{Warnings: p.Set.Warnings}
	plan.Fill(p.Set.Document, p.Set.Details())
	return plan
}

// offer adds to a gate its stored approve command, if any, and what its plan destroys and runs.
func (s shownRun) offer(g *pages.Gate, stored string, at applying.GatedPlan) {
	var line report.Line
	for _, c := range command.Parse(stored, "").Commands {
		line = report.Line{Op: c.Op, Gate: c.Gate, Digest: c.Digest, Sources: c.Sources}
	}
	s.offerLine(g, line, at)
}

func (s shownRun) offerLine(g *pages.Gate, line report.Line, at applying.GatedPlan) {
	o := note.NewOffer(line, runview.AskedAt(s.a, at))
	g.Approve = o.Comment()
	g.Named = namedIn(o)
}

func namedIn(o note.Offer) (all []pages.Named) {
	for _, h := range o.Highlights() {
		all = append(all, pages.Named(h))
	}
	return all
}

// later returns the gate of a round or a wave, with the plan that it approves.
func (s shownRun) later(name, digest, approve string) pages.Gate {
	g := s.gate()
	g.Name, g.Digest, g.Weight, g.PlanURL, g.Needs = name, digest, nil, "", s.needs(name)
	for _, at := range applying.Gates(s.a) {
		if at.Name == name && at.Digest.String() == digest && at.Plan != nil {
			g.PlanURL = s.plan(1 + slices.Index(s.a.Further(), at.Pass))
			s.describe(&g, at)
			s.offer(&g, approve, at)
		}
	}
	return g
}

// describe sets what depends on the plan at a gate.
func (s shownRun) describe(g *pages.Gate, at applying.GatedPlan) {
	g.Weight = new(pages.WeightOf(at.Plan.Document))
	g.Pulls = s.pullsOf(at.Plan)
	g.Title = gateTitle(s.titlePulls(g.Pulls), rootsIn(at.Plan), s.reason(at.Gate))
}

// pullsOf returns the pull requests that concern the roots of a plan, or all if none is known to.
func (s shownRun) pullsOf(plan *planning.PlanSet) []*pages.PullLink {
	included, numbers := applying.RangeOf(s.a), []int{}
	for root := range plan.Members {
		numbers = append(numbers, included.Pulls(root)...)
	}
	own := slices.DeleteFunc(slices.Clone(s.pulls), func(pull *pages.PullLink) bool { return !slices.Contains(numbers, pull.Number) })
	if len(own) == 0 {
		return s.pulls
	}
	return own
}

// rounds returns the rounds of an apply, with the outputs that their members read. decided means that a later run
// exists, so a waiting round is shown as superseded and has no approve command.
func (s shownRun) rounds(decided bool) []pages.Round {
	var out []pages.Round
	for _, r := range s.rep.Rounds {
		g := s.later(r.Gate, r.Digest.String(), r.Approve)
		g.ApprovedBy = r.ApprovedBy
		switch {
		case r.Status != report.WaveWaiting:
			g.Status, g.Missing = "approved", 0
		case decided:
			g.Status, g.Missing, g.Approve = "superseded", 0, ""
		}
		round := roundOf(r, g)
		round.Waits = round.Waits && !decided
		out = append(out, round)
	}
	return out
}

func roundOf(r report.Round, g pages.Gate) pages.Round {
	round := pages.Round{Number: r.Round, Component: r.Component, Gate: g, Waits: r.Status == report.WaveWaiting}
	for _, m := range r.Members {
		for _, read := range m.Reads {
			round.Reads = append(round.Reads, pages.Read{Member: m.Member, From: read.From + "." + read.Output, Planned: read.Planned, Now: read.Now})
		}
	}
	return round
}

// waits are the gates that an apply waits at.
func (s shownRun) waits() []pages.Gate {
	var out []pages.Gate
	for _, round := range s.rounds(false) {
		if round.Gate.Approve != "" {
			out = append(out, round.Gate)
		}
	}
	out = append(out, s.waves()...)
	for _, at := range applying.ClosedGates(s.a) {
		if at.Kind == applygates.Main && s.rep.Green != nil && s.rep.Green.Approve != "" {
			g := s.gate()
			s.offer(&g, s.rep.Green.Approve, at)
			out = append(out, g)
		}
	}
	s.addReview(out)
	return out
}

// reportedRounds returns the rounds of a run on another machine. Its report is not trusted for approvals, so they have
// no approve command.
func reportedRounds(rep report.Report) []pages.Round {
	var out []pages.Round
	for _, r := range rep.Rounds {
		out = append(out, roundOf(r, pages.Gate{
			Env: rep.Env, Op: r.Op, Name: r.Gate, Digest: r.Digest.String(), Status: string(r.Status), ApprovedBy: r.ApprovedBy,
		}))
	}
	return out
}

// waves are the gates of an apply's waves that wait.
func (s shownRun) waves() []pages.Gate {
	var out []pages.Gate
	for _, w := range s.rep.Waves {
		if w.Status == report.WaveWaiting {
			out = append(out, s.later(w.Gate, w.Digest.String(), w.Approve))
		}
	}
	return out
}
