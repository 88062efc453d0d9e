package commands

import (
	"context"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

func TestRerunIgnoresBotsAndOtherApps(t *testing.T) {
	t.Parallel()
	client := &repository.Client{Forge: appForge{}}
	for _, asked := range []engine.Rerun{{App: "other", Number: 1}, {App: "chant", Number: 1, By: engine.Actor{Bot: true}}} {
		if err := Rerun(t.Context(), Handler{Host: &hosting.Host{}}, client, "abc", asked, ""); err != nil {
			t.Error(err)
		}
	}
}

// appForge panics on any request but Self.
type appForge struct{ forges.Forge }

func (appForge) Self(context.Context) (engine.Actor, error) {
	return engine.Actor{Login: "chant[bot]"}, nil
}
