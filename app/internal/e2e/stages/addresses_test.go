//go:build e2e || soak

package stages_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

const laptop = "carol@laptop.local"

// addressForge gives pull request 1, and every pushed commit, the address laptop.
type addressForge struct {
	*memoryForge

	linkedTo, requester string
}

func (f *addressForge) Authors(_ context.Context, _ engine.Repo, number int) (authors forges.Authors, _ error) {
	if number == 1 {
		authors.Add(laptop, f.linkedTo)
	}
	return authors, nil
}

func (f *addressForge) CommitAuthors(ctx context.Context, repo engine.Repo, _ string) (forges.Authors, error) {
	return f.Authors(ctx, repo, 1)
}

func (f *addressForge) Requester(context.Context, engine.Repo, engine.Change) (string, error) {
	return f.requester, nil
}

func withAddress(e *estate) *addressForge {
	f := &addressForge{memoryForge: e.forge}
	e.base.Forge = f
	return f
}

// mapAddress opens pull request 5, which maps laptop.
func mapAddress(e *estate, to string) {
	e.edit(5, workspaceFile, `"tick"`, fmt.Sprintf(`"authors": {%q: %q}, "tick"`, laptop, to))
}

func mergeMapping(e *estate, to string) {
	e.t.Helper()
	mapAddress(e, to)
	e.check(e.approvePull("alice", 5))
	e.merge(5)
}

func TestAnAddressWithoutAnAccount(t *testing.T) {
	t.Parallel()
	const unknown = "map it in x-bot.authors"
	needsAnotherThanCarol := func(e *estate, a *applying.Apply) {
		e.t.Helper()
		e.contains(fmt.Sprint(e.approveRoot("carol", "", a)), "carol wrote part")
		e.check(e.approveRoot("alice", "", a))
		e.ends(0, "11121")
		if gaps := e.audit().Gaps; len(gaps) > 0 {
			e.t.Errorf("%+v", gaps)
		}
	}
	blocksTheNext := func(e *estate, f *addressForge, want string) {
		e.t.Helper()
		e.edit(2, estateTF, "y = 1", "y = 2")
		if got := e.plan(2).Report.Approval.UnknownAuthors; !slices.Equal(got, []string{laptop}) {
			e.t.Errorf("before any review, the unknown authors are %q", got)
		}
		e.check(e.approvePull("carol", 2))
		for login, status := range map[string]string{"": "pending", "carol": "pending", "dave": "approved"} {
			f.linkedTo = login
			if a := e.plan(2).Report.Approval; string(a.Status) != status {
				e.t.Errorf("linked to %q: %+v", login, a)
			}
		}
		f.linkedTo = "dave"
		e.merge(2)
		e.ends(0, want)
	}
	runByRoot(t, `, "requireReview": true`, map[string]func(*estate){
		"is linked after the merge": func(e *estate) {
			f := withAddress(e)
			e.mergeUnapproved(1, rootB, "1", "2")
			a := e.ends(3, "11111")
			e.contains(fmt.Sprint(e.approveRoot("alice", "", a)), unknown)
			f.linkedTo = "carol"
			needsAnotherThanCarol(e, a)
		},
		"is mapped after a merge that failed to plan": inSoak(func(e *estate) {
			withAddress(e)
			e.planner.down = "b"
			e.mergeUnapproved(1, rootB, "1", "2")
			e.planner.down = ""
			mergeMapping(e, "github:carol")
			needsAnotherThanCarol(e, e.ends(3, "11111"))
		}),
		"is mapped without an approval": inSoak(func(e *estate) {
			withAddress(e)
			e.mergeUnapproved(1, rootB, "1", "2")
			mapAddress(e, "tool")
			e.merge(5)
			e.contains(fmt.Sprint(e.approveRoot("carol", "", e.ends(3, "11111"))), unknown)
		}),
		"is not mapped by its own pull request": func(e *estate) {
			withAddress(e)
			e.edit(1, workspaceFile, `"tick"`, `"authors": {"`+laptop+`": "tool"}, "tick"`)
			e.contains(fmt.Sprint(e.approvePull("alice", 1)), unknown)
		},
		"is a tool": inSoak(func(e *estate) {
			withAddress(e)
			mergeMapping(e, "tool")
			e.mergeApproved(1, rootB, "1", "2")
			e.ends(0, "11121")
		}),
		"blocks a plan that includes its merge": func(e *estate) {
			f := withAddress(e)
			e.mergeUnapproved(1, estateTF, "x = 1", "x = 2")
			blocksTheNext(e, f, "22111")
		},
		"blocks a plan that runs its code": inSoak(func(e *estate) {
			f := withAddress(e)
			e.mergeUnapproved(1, estateTF, "runs reviewed", "runs other")
			e.ends(0, "11111")
			blocksTheNext(e, f, "12111")
		}),
		"is mapped in a pushed commit": inSoak(func(e *estate) {
			withAddress(e)
			mergeMapping(e, "github:carol")
			e.push(rootB, "1", "2")
			client := e.client()
			e.check(client.FetchBranch(e.t.Context(), "main"))
			authors, err := client.CommitAuthors(e.t.Context(), e.tip)
			e.check(err)
			e.contains(fmt.Sprint(authors), "github:carol")
		}),
	})
}

func TestThePersonWhoAskedAnAgentIsAnAuthor(t *testing.T) {
	t.Parallel()
	e := newEstateByRoot(t, `, "requireReview": true`, "b", "c")
	withAddress(e).requester = "carol"
	e.edit(2, rootB, "1", "2")
	e.contains(fmt.Sprint(e.approvePull("carol", 2)), "carol wrote part")
	e.check(e.approvePull("alice", 2))
}
