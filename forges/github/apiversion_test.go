package github_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/forges/github"
)

func TestTheEndOfTheAPIVersionIsAnnounced(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	end := time.Now().UTC().AddDate(0, 2, 0)
	w.EndAPIVersion("2022-11-28", end)
	missing := must(w.forge.(*github.Conn).MissingAccess(t.Context(), w.key))(t)
	if len(missing) != 1 || !missing[0].Optional || missing[0].UsedFor != "everything after "+end.Format(time.DateOnly) {
		t.Errorf("the missing access is %+v", missing)
	}
}

func TestAnEndedAPIVersionIsNoMissingRepository(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Faults.Fail(forgetest.Match{Path: "/issues/"}, http.StatusGone, 1)
	if _, err := w.forge.CreateNote(t.Context(), w.key, 1, "text"); !errors.Is(err, forges.ErrNotFound) {
		t.Errorf("commenting on a deleted issue: %v", err)
	}

	w.EndAPIVersion("2022-11-28", time.Time{})
	_, ofChanges := w.forge.OpenChanges(t.Context(), w.key)
	w.all.Moved(w.key)
	_, ofInstallation := w.all.For(t.Context(), w.key)
	for _, err := range []error{ofChanges, ofInstallation} {
		if err == nil || errors.Is(err, forges.ErrNotFound) || !strings.Contains(err.Error(), "upgrade chant") {
			t.Errorf("the error is %v", err)
		}
	}
}
