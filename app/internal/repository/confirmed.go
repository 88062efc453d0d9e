package repository

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// Confirm seals an approval that the server has just read from the forge, or from a user who has signed in there.
// Other hosts return it unchanged.
func Confirm(s *Client, projectName string, r gate.Record) gate.Record {
	r.Confirmation = confirmation(s.server.Key, projectName, r)
	return r
}

func confirmation(key []byte, projectName string, r gate.Record) string {
	if key == nil {
		return ""
	}
	r.Confirmation = ""
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("approval " + projectName + "\n"))
	mac.Write(r.Line())
	return hex.EncodeToString(mac.Sum(nil))
}

// ReadConfirmed returns a function that reports whether the server has itself confirmed an approval or a waiver, for
// [gate.Facts.Confirmed]. It is nil where a CI job decides the gate, so that the server's comments agree with that job.
func ReadConfirmed(ctx context.Context, a *Approvers, rule project.ApprovalRule, projectName string, candidates []gate.Record) (func(gate.Record) bool, error) {
	s := a.client
	confirmOlder := s.wasAccepted
	switch {
	case len(rule.Central) > 0:
		confirmOlder = s.olderOnForge
	case !IsServer(s), a.rules.Env.InCI():
		return nil, nil
	}
	sealed := func(r gate.Record) bool {
		under := func(key []byte) bool {
			return hmac.Equal([]byte(r.Confirmation), []byte(confirmation(key, projectName, r)))
		}
		return r.Confirmation != "" && (under(s.server.Key) || slices.ContainsFunc(s.server.FormerKeys, under))
	}
	shown := map[string]bool{}
	for _, r := range candidates {
		if sealed(r) || r.Origin != gate.OriginForge {
			continue
		}
		onForge, err := confirmOlder(ctx, projectName, r)
		if err != nil {
			return nil, err
		}
		shown[string(r.Line())] = onForge
	}
	return func(r gate.Record) bool { return sealed(r) || shown[string(r.Line())] }, nil
}

// wasAccepted reports whether an unsealed approval was already on the ledger at the commit that the server has accepted
// as trusted. The approval may be from before the server lost its database.
func (s *Client) wasAccepted(ctx context.Context, projectName string, r gate.Record) (bool, error) {
	accepted, known, err := s.Ledger.AcceptedCommit(ctx)
	if err != nil || !known {
		return !known, err
	}
	return s.hadLine(ctx, accepted, projectName, r)
}

// olderOnForge replaces wasAccepted under central rules. It accepts an approval only if it predates the first central
// rule, and the pull request still has its comment or review. The age matters because a review names no plan, so a
// forged record could reuse it.
func (s *Client) olderOnForge(ctx context.Context, projectName string, r gate.Record) (bool, error) {
	number, _, ofPull := project.PullOf(r.Op)
	if !ofPull || s.Forge == nil || s.server.Scans == nil {
		return false, nil
	}
	if older, err := s.predatesRules(ctx, projectName, r); err != nil || !older {
		return false, err
	}
	if _, id, byReview := r.Review(); byReview {
		reviews, err := ApprovingReviews(ctx, s.Forge, s.Repo, number)
		return slices.ContainsFunc(reviews, func(review forges.Review) bool {
			return review.ID == id && s.isAccount(review.Author, r) && s.mayBeOf(review, r.Head)
		}), err
	}
	commented, err := ReadCommented(ctx, s, number)
	if errors.Is(err, forges.ErrNotFound) {
		return false, nil
	}
	return err == nil && commented(r), err
}

// mayBeOf reports whether a review may have been given for a head. GitHub moves a review to the new head when
// the branch is updated.
func (s *Client) mayBeOf(review forges.Review, head string) bool {
	return s.Repo.Instance.Kind == engine.GitHub || cmp.Or(review.Commit, head) == head
}

func (s *Client) predatesRules(ctx context.Context, projectName string, r gate.Record) (bool, error) {
	scan, err := s.server.Scans.Load(ctx)
	if err != nil || scan == nil || scan.Accepted == "" {
		return scan == nil, err
	}
	return s.hadLine(ctx, scan.Accepted, projectName, r)
}

// hadLine reports whether a commit of the ledger already had a gate record.
func (s *Client) hadLine(ctx context.Context, commit, projectName string, r gate.Record) (bool, error) {
	if commit == "" || lacks(ctx, s, commit+"^{commit}") {
		return false, nil
	}
	data, _, err := s.Clone.ReadFile(ctx, commit, gate.Path(project.LedgerPrefix(projectName), r.Op))
	lines, _ := gate.ParseFile(data)
	return slices.ContainsFunc(lines, func(l gate.Record) bool { return slices.Equal(l.Line(), r.Line()) }), err
}

// ReadCommented returns a function that reports whether a pull request has an approval or a waiver as the person's
// own, unedited comment.
func ReadCommented(ctx context.Context, s *Client, number int) (func(gate.Record) bool, error) {
	comments, err := s.Forge.RecentComments(ctx, s.Repo, number)
	if err != nil {
		return nil, err
	}
	self, err := s.Forge.Self(ctx)
	if err != nil {
		return nil, err
	}
	return func(r gate.Record) bool {
		return slices.ContainsFunc(comments, func(c forges.Comment) bool {
			own := !c.Edited && !ByMachine(c) && s.isAccount(c.Author, r)
			return own && slices.ContainsFunc(command.Parse(c.Body, strings.TrimSuffix(self.Login, "[bot]")).Commands, asksFor(r))
		})
	}, nil
}

func asksFor(r gate.Record) func(command.Command) bool {
	return func(c command.Command) bool {
		sameGate := cmp.Or(c.Gate, r.Gate) == r.Gate
		samePlan := digest.Same(c.Digest, r.PlanDigest) && cmp.Or(c.Sources, r.Sources) == r.Sources
		return (c.Verb == command.Approve || c.Verb == command.Waive) && c.Finding == r.Waives && sameGate && samePlan
	}
}

func (s *Client) isAccount(actor engine.Actor, r gate.Record) bool {
	return r.SamePerson(gate.Record{ResolvedBy: s.Repo.Instance.Principal(actor.Login), Account: actor.ID})
}
