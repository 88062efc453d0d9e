package guards

import (
	"errors"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

// The unreadable record is reported only if the lock is not found. Invalid records are never
// written.
func TestUnlockSkipsUnreadableRecords(t *testing.T) {
	t.Parallel()
	client, ctx := stagetest.NewClient(t, gittest.Bare(t)), t.Context()
	open := record.Groups{Env: "staging", Open: []record.OpenGroup{{ID: "0123456789ab", Members: []string{"net"}, Commit: strings.Repeat("c", 40)}}}
	_, err := client.Ledger.Update(ctx, "Groups", func(*ledger.Snapshot) ([]ledger.File, error) {
		return []ledger.File{
			{Path: record.GroupsPath("", "prod"), Content: []byte("{}")},
			{Path: record.GroupsPath("_members/web/", "staging"), Content: open.JSON()},
		}, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	snap, err := client.Ledger.Snapshot(ctx)
	if err != nil {
		t.Fatal(err)
	}
	found, ok, err := findLock(snap, "", "", "0123456789ab")
	if err != nil || !ok || found.Env != "staging" || found.Project != "web" {
		t.Errorf("found %+v, %v, %v", found, ok, err)
	}
	_, ok, err = findLock(snap, "", "", "0123456789ff")
	if broken, is := errors.AsType[GroupsUnreadableError](err); ok || !is || broken.path != record.GroupsPath("", "prod") {
		t.Errorf("of a group that no other record has there is %v, %v", ok, err)
	}
	at := StateLocks{&stage.Stage{}, client, "_members/web/", "staging"}
	err = at.Update(ctx, "Groups", func(g *record.Groups) bool {
		return g.Begin(record.OpenGroup{ID: "0123456789cd", Members: []string{"a\x1b[2J"}, Commit: strings.Repeat("c", 40)})
	})
	if now, readErr := at.Read(ctx); err == nil || readErr != nil || len(now.Open) != 1 {
		t.Errorf("it was written: %v, and reads as %+v, %v", err, now, readErr)
	}
}
