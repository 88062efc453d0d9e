package approving

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// A revocation that arrives during the write is newer, whatever the clocks say.
func TestAConcurrentRevocationRefusesAManualApproval(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	here, elsewhere := stagetest.NewClient(t, remote), stagetest.NewClient(t, remote)
	act := gate.Act{Op: "pr-12", Gate: "pr-apply", Env: "prod", Origin: "cli"}
	revoke := func() {
		by := act
		by.By = "github:bob"
		slow := &stage.Stage{Now: func() time.Time { return time.Now().Add(-time.Hour) }}
		if _, err := Revoke(t.Context(), slow, elsewhere, Revocation{Act: by}); err != nil {
			t.Error(err)
		}
	}
	revoke()
	decided := 0
	stage := &stage.Stage{Now: func() time.Time {
		if decided++; decided == 1 {
			revoke() // after Approve has read the ledger, and before it pushes
		}
		return time.Now()
	}}
	in := HandApproval{Client: here, Declaration: &project.Declaration{}, Approval: gate.Approval{Act: act, Sources: "known"}}
	in.Approval.By = "github:alice"
	var err error
	in.Approval.Digest, err = digest.Parse("jcs1-sha256:" + strings.Repeat("a", 64))
	if err != nil {
		t.Fatal(err)
	}
	_, err = Approve(t.Context(), stage, in)
	if _, refused := errors.AsType[*repository.Refusal](err); !refused || !strings.Contains(err.Error(), "github:bob") {
		t.Fatalf("ended with %v, want a refusal that names who revoked", err)
	}
	// An earlier revocation does not block a new approval.
	done, err := Approve(t.Context(), stage, in)
	if err != nil || !done.Written.Pushed {
		t.Errorf("approving again: %+v, %v", done.Written, err)
	}
}
