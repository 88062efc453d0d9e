package commands

import (
	"context"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

func TestOnlyPlainValidReviewsByPeopleAreTaken(t *testing.T) {
	t.Parallel()
	var all []forges.Review
	add := func(id string, user int64, state forges.ReviewState, body string) {
		author := engine.Actor{ID: user, Bot: id == "bot"}
		all = append(all, forges.Review{ID: id, Body: body, ReviewVerdict: forges.ReviewVerdict{Author: author, State: state}})
	}
	add("ours", 1, forges.Approved, "")
	add("plain", 2, forges.Approved, "LGTM")
	add("comment", 2, forges.Commented, "")
	add("bot", 3, forges.Approved, "")
	add("command", 4, forges.Approved, "chant approve --plan jcs1-sha256:"+strings.Repeat("a", 64))
	add("reversed", 5, forges.Approved, "")
	add("against", 5, forges.ChangesRequested, "")
	got, err := plainReviews(t.Context(), &repository.Client{Forge: &approvedForge{reviews: forges.StillApproving(all)}}, 1)
	if err != nil || len(got) != 1 || got[0].ID != "plain" {
		t.Errorf("got %+v, %v", got, err)
	}
}

type approvedForge struct {
	forges.Forge

	reviews []forges.Review
}

func (f *approvedForge) ApprovingReviews(context.Context, engine.Repo, int) ([]forges.Review, error) {
	return f.reviews, nil
}

func (*approvedForge) Self(context.Context) (engine.Actor, error) {
	return engine.Actor{ID: 1, Login: "chant"}, nil
}
