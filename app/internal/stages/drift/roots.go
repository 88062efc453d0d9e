package drift

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// survey plans each member at its own commit.
type survey struct {
	Input
	progress

	line []string // the branch, newest first
	// changed has, by member, the newest commit at which a partial apply may have changed it.
	changed map[string]string
	// current has the component of each member that the newest applied commit declares.
	current map[string]string
	// upstreams has, by member, the components that it depends on at its own commit, and its own.
	upstreams map[string][]string
}

// survey returns the outcome of every member. line is the branch's commits, and must contain those of p.
func (in Input) survey(ctx context.Context, st *stage.Stage, p progress, line []string) (Result, error) {
	s := &survey{Input: in, progress: p, line: line, changed: map[string]string{}, upstreams: map[string][]string{}}
	if err := s.readChanges(ctx); err != nil {
		return Result{}, err
	}
	result := Result{Commit: p.roots.Commit, Partial: p.settled && !record.Roots{Commit: p.roots.Commit}.Has("", p.started, line)}
	used := append(slices.Collect(maps.Values(p.roots.Ahead)), p.roots.Commit)
	var sets []*planning.PlanSet
	for _, commit := range line {
		if !slices.Contains(used, commit) {
			continue
		}
		set, err := s.plan(ctx, st, commit)
		if err != nil {
			return result, err
		}
		if sets = append(sets, set); p.roots.Commit == "" {
			result.Commit = commit
		}
	}
	set, err := planning.Join(sets, st.Version)
	if err != nil {
		return result, err
	}
	result.Report, err = set.Report(report.Plan)
	if err != nil {
		return result, err
	}
	nothing := set.Nothing()
	for _, planned := range result.Report.Members {
		m := memberOf(planned, nothing[planned.Member])
		if why := s.explains(m.Member); why != "" && m.Status != InSync {
			m.Status, m.Counts, m.Reason = Unknown, report.Counts{}, why
		}
		m.Commit = p.roots.At(m.Member)
		result.Members = append(result.Members, m)
	}
	for _, name := range slices.Sorted(maps.Keys(s.current)) {
		if why := s.unsettled(name); why != "" {
			result.Members = append(result.Members, Member{Member: name, Component: s.current[name], Commit: p.roots.At(name), Status: Unknown, Reason: why})
		}
	}
	return result, nil
}

func (s *survey) readChanges(ctx context.Context) error {
	if len(s.roots.Ahead) == 0 && len(s.stopped) == 0 {
		return nil
	}
	snap, err := s.Client.Ledger.Fetched(ctx)
	if err != nil {
		return err
	}
	for _, commit := range s.line {
		if commit == s.roots.Commit {
			break
		}
		parts, err := repository.ReadParts(snap, project.LedgerPrefix(s.Project), s.Env, commit)
		if err != nil {
			return err
		}
		for _, part := range parts {
			for _, name := range part.Members {
				if s.changed[name] == "" {
					s.changed[name] = commit
				}
			}
		}
	}
	for name, stop := range s.stopped {
		if stop.Started != "" {
			s.changed[name] = stop.Started
		}
	}
	return nil
}

// plan plans the members that are at a commit. It must be called for the newest commit first.
func (s *survey) plan(ctx context.Context, st *stage.Stage, commit string) (*planning.PlanSet, error) {
	declaration, err := s.Client.Declaration(ctx, commit)
	if err != nil {
		return nil, err
	}
	policy, err := guards.ManualPolicy(declaration, s.Env)
	if err != nil {
		return nil, err
	}
	// Without groups, each root is compared with the outputs that are deployed now.
	session, err := planning.SessionAt(ctx, st, commit, s.Project, "tree", planning.PlanInput{
		Client: s.Client, Env: policy.Env, Envs: policy.Envs, Base: commit, Head: commit, Progress: s.Progress, WaveByWave: true,
		RunDir: filepath.Join(s.Dir, project.Short(commit)),
	})
	if err != nil {
		return nil, err
	}
	declared := map[string]string{}
	if s.current == nil {
		s.current = declared
	}
	var due []string
	members := 0
	for _, c := range session.Components() {
		if c.Disabled {
			continue
		}
		for _, ref := range stepref.Members(c) {
			name := ref.Member()
			members++
			// A command cannot drift. Plan it only if a correction of this commit stopped before the command succeeded.
			if started := s.stopped[name].Started; ref.Step().IsCommand() && (started == "" || started == s.roots.At(name)) {
				if started == commit {
					due = append(due, name)
				}
				continue
			}
			// Skip a member that is no longer declared, because its state may belong to another one by now.
			if declared[name] = c.Name; s.roots.At(name) == commit && s.current[name] != "" && s.unsettled(name) == "" {
				due, s.upstreams[name] = append(due, name), slices.Concat(c.Dependencies(), []string{c.Name})
			}
		}
	}
	if len(due) == members {
		return session.PlanAll(ctx)
	}
	return session.PlanOnly(ctx, due)
}

// unsettled returns why a member may match none of the commits, as after a partial apply, or "".
func (s *survey) unsettled(member string) string {
	if started := s.stopped[member].Started; started != "" {
		return "its apply of " + project.Short(started) + " started and did not finish"
	}
	if s.roots.At(member) == "" {
		return "it has not been applied yet"
	}
	return ""
}

// explains returns why chant itself may have caused the changes in a member's plan, or "".
func (s *survey) explains(member string) string {
	var newer []string
	for name, commit := range s.changed {
		if slices.Contains(s.upstreams[member], s.current[name]) && !s.roots.Has(member, commit, s.line) {
			newer = append(newer, name)
		}
	}
	if len(newer) > 0 {
		slices.Sort(newer)
		return "it differs from its commit, and has not applied since " + strings.Join(newer, ", ") + ", which it depends on, changed"
	}
	return ""
}
