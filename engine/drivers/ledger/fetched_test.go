package ledger

import (
	"errors"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestAnUpdateOfAnUnmovedLedgerFetchesNothing(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	web := gittest.Serve(t, remote)
	l := checkout(t, web.URL)
	add(t, l, "1")
	before := web.Requests("upload-pack")
	if w, err := l.UpdateFetched(t.Context(), "x", line("2")); err != nil || !w.Pushed {
		t.Fatalf("written %+v, %v", w, err)
	}
	if n, got := web.Requests("upload-pack")-before, onRemote(t, remote); n != 0 || got != "1\n2" {
		t.Errorf("%d fetch requests, and the remote holds %q", n, got)
	}
}

func TestNoAnswerOnAnOldTipCounts(t *testing.T) {
	t.Parallel()
	old, current := errors.New("decided on the old tip"), errors.New("decided on the current tip")
	for name, tt := range map[string]struct {
		files  []File
		err    error
		noPush bool
	}{
		"a write":       {files: []File{{Path: "x", Content: []byte("1")}}},
		"a failed push": {files: []File{{Path: "x", Content: []byte("1")}}, noPush: true},
		"an equal file": {files: []File{{Path: gateFile, Content: []byte("1")}}},
		"nothing":       {},
		"a refusal":     {err: old},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			remote := gittest.Bare(t)
			l := checkout(t, remote)
			first := add(t, l, "1").Tip
			tip := foreign(t, remote, gateFile, "1\nrevoked")
			if tt.noPush {
				web := gittest.Serve(t, gittest.Bare(t))
				web.SetDown(true)
				gittest.Run(t, l.clone.Dir(), "config", "remote.origin.pushurl", web.URL)
			}
			_, err := l.UpdateFetched(t.Context(), "x", func(s *Snapshot) ([]File, error) {
				if s.Tip() == first {
					return tt.files, tt.err
				}
				return nil, current
			})
			wantErr(t, err, current)
			if here, there := refOf(t, l, localRef), gittest.Run(t, remote, "rev-parse", localRef); here != tip || there != tip {
				t.Errorf("the ledger is at %s here and %s there, want %s", here, there, tip)
			}
		})
	}
}

func TestAnUpdateWithoutAFetchNoticesARewindAndAnOutage(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	web := gittest.Serve(t, remote)
	l := checkout(t, web.URL)
	first, second := add(t, l, "1").Tip, add(t, l, "2").Tip
	refused := func(want error) {
		t.Helper()
		for _, text := range []string{"2", "3"} { // nothing to write, and a write
			_, err := l.UpdateFetched(t.Context(), "x", line(text))
			wantErr(t, err, want)
		}
		if got := refOf(t, l, localRef); got != second {
			t.Errorf("the local branch is at %s, want %s", got, second)
		}
	}
	web.SetDown(true)
	refused(git.ErrUnreachable)
	web.SetDown(false)
	gittest.Run(t, remote, "update-ref", localRef, first)
	_, err := l.UpdateFetched(t.Context(), "x", line("3"))
	wantErr(t, err, ErrRewound)
	refused(ErrRewound)
	if got := onRemote(t, remote); got != "1" {
		t.Errorf("the remote holds %q", got)
	}
}

func TestAForbiddenUpdateWithoutAFetchStaysALocalFact(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	l := checkout(t, remote)
	gittest.Hook(t, remote, "pre-receive", "exit 1")
	if w, err := l.UpdateFetched(t.Context(), "x", line("1")); err != nil || w.Pushed || w.Warning == "" || read(t, l, gateFile) != "1" {
		t.Errorf("written %+v, %v; want a local fact with a warning", w, err)
	}
}
