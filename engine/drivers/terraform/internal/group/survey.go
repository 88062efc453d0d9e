package group

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/composed"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/backends"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
	"github.com/chant-bot/chant/engine/report"
)

// provenBackends are the backends that are tested to accept a state push while an idle command holds the lock.
var provenBackends = []string{"local", "pg", "s3"}

// surveyed is what is known about a member before its group is planned.
type surveyed struct {
	config  composed.Config
	kind    string       // the backend's type
	backend digest.Value // the backend's configuration
	place   string       // the location of its state
	state   digest.Value // absent for a root that was never applied
	// fallback is the first reason found why it must be planned alone, or nil.
	fallback *engine.GroupFallback
}

// survey initialises a member, reads its configuration and pulls its state.
func (grp *group) survey(ctx context.Context, m *member) (*surveyed, error) {
	s := &surveyed{}
	if m.w == nil {
		s.fallBack(m, report.FallbackConfig, "another member of the group uses the same directory")
		return s, nil
	}
	err := m.w.Backend.Init(ctx, grp.sink)
	if err == nil {
		err = m.w.Guard().Check(ctx)
	}
	if err == nil {
		err = m.w.Backend.RefuseMigration(ctx)
	}
	if told, ok := errors.AsType[*engine.Told](err); ok {
		s.fallBack(m, report.FallbackPlan, told.Error())
		return s, nil
	}
	if err != nil {
		return nil, err
	}
	if err := s.read(m); err != nil || s.fallback != nil {
		return s, err
	}
	s.state, err = m.w.Backend.Pull(ctx)
	if err == nil && s.kind == "pg" && s.state.IsAbsent() {
		s.fallBack(m, report.FallbackBackend, "it has no state yet, and PostgreSQL locks a first state with one lock for the whole database")
	}
	return s, err
}

func (s *surveyed) fallBack(m *member, kind report.FallbackKind, reason string) {
	if s.fallback == nil {
		s.fallback = &engine.GroupFallback{Member: m.Target.Member, Kind: kind, Reason: reason}
	}
}

// read reads the backend and the configuration of an initialised member.
func (s *surveyed) read(m *member) error {
	var err error
	s.kind, s.backend, err = m.w.Backend.Settings()
	if err != nil {
		return err
	}
	if s.kind == "" {
		s.kind = "local"
	}
	s.place, err = m.w.Backend.Location()
	if err != nil {
		return err
	}
	modules, err := m.w.TF.Modules().List()
	if err != nil {
		return err
	}
	s.config, err = composed.ReadConfig(m.w.TF.Tree.FS(), modules, m.w.TF.Planner)
	if err != nil {
		s.fallBack(m, report.FallbackConfig, err.Error())
		return nil
	}
	s.judge(m)
	return nil
}

// judge sets the fallback if the member could not be in any group.
func (s *surveyed) judge(m *member) {
	encrypted := slices.ContainsFunc(m.w.TF.Env.Pairs, func(pair string) bool { return strings.HasPrefix(pair, "TF_ENCRYPTION=") })
	switch {
	case !slices.Contains(provenBackends, s.kind):
		s.fallBack(m, report.FallbackBackend, fmt.Sprintf("the backend %q is not known to accept a state push while locked", s.kind))
	case s.kind == "s3" && !backends.LocksS3(s.backend):
		s.fallBack(m, report.FallbackBackend, "its S3 backend has no state lock; set use_lockfile or dynamodb_table")
	case s.config.Encryption || encrypted:
		s.fallBack(m, report.FallbackConfig, "its state is encrypted")
	case len(m.w.PlanIdentityUses().Tokens) > 0:
		s.fallBack(m, report.FallbackConfig, "it may take a token from a data source")
	case len(s.config.Problems) > 0:
		s.fallBack(m, report.FallbackConfig, strings.Join(s.config.Problems, "; "))
	case len(m.After) > 0 && s.config.ProviderBlocks:
		s.fallBack(m, report.FallbackConfig, fmt.Sprintf("it configures providers, and depends on %s without reading its outputs", strings.Join(m.After, ", ")))
	}
}

// joinable returns the member in the form that states.Join takes.
func (s *surveyed) joinable(m *member) states.Member {
	return states.Member{ID: m.id, State: s.state, Providers: s.config.Providers}
}

// conflicts returns the fallbacks of all members, including those that conflict with another member.
func (grp *group) conflicts(all []*surveyed) []engine.GroupFallback {
	first := grp.members[0]
	for i, m := range grp.members {
		s := all[i]
		if name := first.Target.Root.Workspace; m.Target.Root.Workspace != name {
			s.fallBack(m, report.FallbackEngine, fmt.Sprintf("its workspace %q is not %q, that of %s", m.Target.Root.Workspace, name, first.Target.Member))
		}
		for j, other := range all[:i] {
			if s.place != "" && s.place == other.place {
				s.fallBack(m, report.FallbackBackend, "it stores its state where "+grp.members[j].Target.Member+" does")
			}
		}
		for _, remote := range s.config.RemoteStates {
			for j, other := range all {
				if other.backend.IsAbsent() && other.fallback != nil {
					continue // not initialised, and out of the group
				}
				if remote.Reads(other.kind, tfjson.PlainTexts(other.backend)) {
					s.fallBack(m, report.FallbackRemoteState, fmt.Sprintf("%s may read the state of %s as it is before the group applies", remote.Address, grp.members[j].Target.Member))
				}
			}
		}
	}
	var fallbacks []engine.GroupFallback
	for _, s := range all {
		if s.fallback != nil {
			fallbacks = append(fallbacks, *s.fallback)
		}
	}
	return sortedFallbacks(fallbacks)
}

func sortedFallbacks(fallbacks []engine.GroupFallback) []engine.GroupFallback {
	slices.SortFunc(fallbacks, func(a, b engine.GroupFallback) int { return cmp.Compare(a.Member, b.Member) })
	return fallbacks
}
