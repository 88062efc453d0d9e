package jobs

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

func TestAnAppsOwnPullRequestIsReconciled(t *testing.T) {
	t.Parallel()
	client := &repository.Client{}
	if causedByChant(client, store.Delivery{Event: "pull_request"}, engine.ChangeUpdated{}) {
		t.Error("its pull request is ignored")
	}
	if !causedByChant(client, store.Delivery{Event: "status"}, engine.ChecksChanged{}) {
		t.Error("its status is not ignored")
	}
}
