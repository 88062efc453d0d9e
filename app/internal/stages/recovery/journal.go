package recovery

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

// Memo is stored in a group's journal, so that recovery needs no other record of the run.
type Memo struct {
	// Repo and Env are where a server applied it.
	Repo    string `json:"repo,omitempty"`
	Env     string `json:"env,omitempty"`
	Project string `json:"member,omitempty"`
	Commit  string `json:"commit"`
	// Head and Base are the merged commits of a pull request environment.
	Head string              `json:"head,omitempty"`
	Base string              `json:"base,omitempty"`
	Plan *planning.GroupPlan `json:"plan"`
}

// memoOf decodes a journal's memo.
func memoOf(u engine.UnendedGroup) (memo Memo, err error) {
	if err = u.Err; err == nil {
		err = json.Unmarshal(u.Memo, &memo)
	}
	if err == nil && memo.Plan == nil {
		err = errors.New("it names no group")
	}
	return memo, err
}

// Track makes a group's apply recoverable. It locks the members on the ledger from before the
// apply starts until they have their states, and stores memo in the journal.
func Track(ctx context.Context, session *planning.Session, memo Memo, token string, t *engine.GroupTarget) (err error) {
	in, g := session.Input(), memo.Plan
	at := guards.StateLocksOf(session.Stage, in.Client, in.Project.ProjectName, in.Env.Name)
	ctx = context.WithoutCancel(ctx)
	t.Begun = func(journal string) error {
		machine, err := os.Hostname()
		if err != nil {
			return fmt.Errorf("naming this machine: %w", err)
		}
		err = at.Update(ctx, "Group apply begins", func(groups *record.Groups) bool {
			return groups.Begin(record.OpenGroup{
				ID: g.LockID(), Group: g.ID, Members: g.Members, Commit: memo.Commit, Run: token,
				Machine: machine, Journal: journal, StartedAt: gate.Timestamp(session.Now()),
			})
		})
		if err != nil {
			return fmt.Errorf("recording the start of the apply of %s in the ledger: %w", g, err)
		}
		return nil
	}
	t.Settled = func() error {
		err := at.Update(ctx, "Group apply ended", func(groups *record.Groups) bool { return groups.End(g.LockID()) })
		if err != nil {
			return fmt.Errorf("recording the end of the apply of %s in the ledger: %w", g, err)
		}
		return nil
	}
	t.Memo, err = json.Marshal(memo)
	return err
}
